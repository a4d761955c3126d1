# Two parameter servers that outlive jobs, and a headless Service that names them. See ../tasks/kubernetes.md.
apiVersion: v1
kind: Service
metadata:
  name: triptych-ps
spec:
  clusterIP: None
  publishNotReadyAddresses: true # publishes the new address of a restarted server without delay
  selector:
    app: triptych-ps
  ports:
    - name: parameters
      port: 7171
    - name: health
      port: 8080
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: triptych-ps
spec:
  serviceName: triptych-ps
  replicas: 2
  podManagementPolicy: Parallel
  minReadySeconds: 60 # in a rolling update, time for runs to find one server again before the next stops
  selector:
    matchLabels:
      app: triptych-ps
  template:
    metadata:
      labels:
        app: triptych-ps
      annotations:
        prometheus.io/scrape: "true"
        prometheus.io/port: "8080"
        prometheus.io/path: /metrics
    spec:
      terminationGracePeriodSeconds: 30 # a server takes up to 20 s to stop
      automountServiceAccountToken: false
      securityContext:
        fsGroup: 185 # the group of the image's user, which cannot write the volume otherwise
      containers:
        - name: server
          image: triptych:0.1.0 # docs/kubernetes/Dockerfile
          env:
            - name: POD_IP
              valueFrom:
                fieldRef:
                  fieldPath: status.podIP
            - name: TRIPTYCH_JAVA_OPTS
              value: -XX:MaxRAMPercentage=75
          args:
            - server
            - --host=$(POD_IP)
            - --port=7171
            - --health-port=8080
            - --conf=spark.authenticate=true
            - --conf=spark.authenticate.secret.file=/etc/triptych/secret
            - --conf=spark.network.crypto.enabled=true
            - --conf=spark.network.crypto.cipher=AES/GCM/NoPadding
            - --conf=spark.network.crypto.authEngineVersion=2
            - --snapshot-dir=/var/triptych
          ports:
            - name: parameters
              containerPort: 7171
            - name: health
              containerPort: 8080
          startupProbe: # the health port opens after the shards are restored
            httpGet:
              path: /healthz
              port: health
            periodSeconds: 2
            failureThreshold: 150
          livenessProbe:
            httpGet:
              path: /healthz
              port: health
            periodSeconds: 10
          readinessProbe:
            httpGet:
              path: /readyz
              port: health
            periodSeconds: 5
          resources:
            requests:
              cpu: "2"
              memory: 4Gi
            limits:
              memory: 4Gi
          volumeMounts:
            - name: secret
              mountPath: /etc/triptych
              readOnly: true
            - name: shards # what a server leaves when its pod is moved or updated
              mountPath: /var/triptych
      volumes:
        - name: secret
          secret:
            secretName: triptych-secret
  volumeClaimTemplates:
    - metadata:
        name: shards
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests:
            storage: 10Gi
