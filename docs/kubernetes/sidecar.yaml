# One training job with its parameter server as a sidecar: the driver and the server share a pod and end together.
# Needs Kubernetes 1.29 (native sidecars), rbac.yaml and the two Secrets of ../tasks/kubernetes.md.
apiVersion: batch/v1
kind: Job
metadata:
  name: triptych-train
spec:
  backoffLimit: 2
  template:
    spec:
      serviceAccountName: spark
      restartPolicy: Never
      terminationGracePeriodSeconds: 30
      initContainers:
        - name: server
          restartPolicy: Always # a sidecar: starts first, ends after the driver
          image: triptych:0.1.0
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
          ports:
            - name: parameters
              containerPort: 7171
            - name: health
              containerPort: 8080
          startupProbe:
            httpGet:
              path: /readyz
              port: health
            periodSeconds: 1
            failureThreshold: 60
          livenessProbe:
            httpGet:
              path: /healthz
              port: health
            periodSeconds: 10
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
      containers:
        - name: driver
          image: triptych:0.1.0
          env:
            - name: POD_IP
              valueFrom:
                fieldRef:
                  fieldPath: status.podIP
            - name: POD_NAME
              valueFrom:
                fieldRef:
                  fieldPath: metadata.name
            - name: POD_NAMESPACE
              valueFrom:
                fieldRef:
                  fieldPath: metadata.namespace
          envFrom:
            - secretRef:
                name: triptych-s3
          command:
            - /opt/spark/bin/spark-submit
          args:
            - --master=k8s://https://kubernetes.default.svc
            - --deploy-mode=client
            - --class=dev.triptych.cli.Triptych
            - --conf=spark.driver.host=$(POD_IP)
            - --conf=spark.kubernetes.namespace=$(POD_NAMESPACE)
            - --conf=spark.kubernetes.driver.pod.name=$(POD_NAME) # owns the executors, which are deleted with it
            - --conf=spark.executor.instances=2
            - --conf=spark.executor.cores=2
            - --conf=spark.kubernetes.container.image=triptych:0.1.0
            - --conf=spark.jars.ivy=/tmp/.ivy # for --packages: the image's user has no home directory
            - --conf=spark.authenticate=true
            - --conf=spark.authenticate.secret.file=/etc/triptych/secret
            - --conf=spark.network.crypto.enabled=true
            - --conf=spark.network.crypto.cipher=AES/GCM/NoPadding
            - --conf=spark.network.crypto.authEngineVersion=2
            - --conf=spark.executorEnv.JDK_JAVA_OPTIONS=-Dspark.master=k8s://kubernetes # or executors ignore the secret's file
            - --conf=spark.driver.extraClassPath=/opt/triptych/slf4j-api.jar # before the AWS SDK's old copy
            - --conf=spark.executor.extraClassPath=/opt/triptych/slf4j-api.jar
            - --conf=spark.kubernetes.executor.secrets.triptych-secret=/etc/triptych
            - --conf=spark.kubernetes.executor.secretKeyRef.AWS_ACCESS_KEY_ID=triptych-s3:AWS_ACCESS_KEY_ID
            - --conf=spark.kubernetes.executor.secretKeyRef.AWS_SECRET_ACCESS_KEY=triptych-s3:AWS_SECRET_ACCESS_KEY
            - /opt/triptych/triptych.jar
            - train
            - --mode=async
            - --deployment=standalone
            - --servers=$(POD_IP):7171
            - --data=s3a://bucket/clicks.libsvm
            - --checkpoint-dir=s3a://bucket/checkpoints/clicks
            - --resume=s3a://bucket/checkpoints/clicks # empty in the first attempt
            - --out=s3a://bucket/models/$(POD_NAME)
          resources:
            requests:
              cpu: "1"
              memory: 2Gi
          volumeMounts:
            - name: secret
              mountPath: /etc/triptych
              readOnly: true
      volumes:
        - name: secret
          secret:
            secretName: triptych-secret
