# The guide asks for more cores than a test machine has, so a policy lowers the requests of all pods. Their limits stay.
apiVersion: admissionregistration.k8s.io/v1beta1
kind: MutatingAdmissionPolicy
metadata: {name: small-requests}
spec:
  matchConstraints: {resourceRules: [{apiGroups: [""], apiVersions: [v1], operations: [CREATE], resources: [pods]}]}
  failurePolicy: Fail
  reinvocationPolicy: Never
  mutations:
    - patchType: JSONPatch
      jsonPatch:
        expression: >
          (has(object.spec.initContainers) ? ["containers", "initContainers"] : ["containers"]).map(kind,
            JSONPatch{op: "add", path: "/spec/" + kind + "/0/resources/requests", value: {"cpu": "50m", "memory": "256Mi"}})
---
apiVersion: admissionregistration.k8s.io/v1beta1
kind: MutatingAdmissionPolicyBinding
metadata: {name: small-requests}
spec: {policyName: small-requests}
---
# An S3 server, whose second port serves the same files without a signature.
apiVersion: v1
kind: Service
metadata: {name: s3}
spec: {clusterIP: 10.96.0.20, selector: {app: s3}, ports: [{name: s3, port: 8333}, {name: files, port: 8888}]}
---
apiVersion: v1
kind: Pod
metadata: {name: s3, labels: {app: s3}}
spec:
  enableServiceLinks: false
  containers:
    - name: s3
      image: pause:1
      command: [weed, server, -dir=/tmp, -ip=127.0.0.1, -ip.bind=0.0.0.0, -s3, -master.telemetry=false,
        -master.volumeSizeLimitMB=256, -volume.max=32, -volume.minFreeSpace=0]
      envFrom: [{secretRef: {name: s3}}]
      readinessProbe: {tcpSocket: {port: 8333}, periodSeconds: 2}
