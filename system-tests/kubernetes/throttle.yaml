# Limits the first executor of an application with the label "throttled" to a fifth of a core.
apiVersion: admissionregistration.k8s.io/v1beta1
kind: MutatingAdmissionPolicy
metadata: {name: throttle}
spec:
  matchConstraints:
    objectSelector: {matchLabels: {throttled: "true", spark-exec-id: "1"}}
    resourceRules: [{apiGroups: [""], apiVersions: [v1], operations: [CREATE], resources: [pods]}]
  failurePolicy: Fail
  reinvocationPolicy: Never
  mutations:
    - patchType: JSONPatch
      jsonPatch:
        expression: '[JSONPatch{op: "add", path: "/spec/containers/0/resources/limits/cpu", value: "200m"}]'
---
apiVersion: admissionregistration.k8s.io/v1beta1
kind: MutatingAdmissionPolicyBinding
metadata: {name: throttle}
spec: {policyName: throttle}
