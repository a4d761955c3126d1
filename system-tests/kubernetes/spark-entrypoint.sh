#!/bin/bash
# Stands in for the entry point of Spark's image.
role=$1
shift
if [[ $role == driver ]]; then
  exec tini -s -- /opt/spark/bin/spark-submit --deploy-mode client --conf "spark.driver.bindAddress=$SPARK_DRIVER_BIND_ADDRESS" \
    --conf "spark.executorEnv.SPARK_DRIVER_POD_IP=$SPARK_DRIVER_BIND_ADDRESS" "$@"
elif [[ $role == executor ]]; then
  options=("-Xms$SPARK_EXECUTOR_MEMORY" "-Xmx$SPARK_EXECUTOR_MEMORY")
  for name in "${!SPARK_JAVA_OPT_@}"; do options+=("${!name}"); done
  exec tini -s -- java "${options[@]}" -cp "$SPARK_CONF_DIR:${SPARK_CLASSPATH-}:/opt/spark/jars/*:$PWD" \
    org.apache.spark.scheduler.cluster.k8s.KubernetesExecutorBackend --app-id "$SPARK_APPLICATION_ID" \
    --driver-url "$SPARK_DRIVER_URL" --hostname "$SPARK_EXECUTOR_POD_IP" --podName "$SPARK_EXECUTOR_POD_NAME" \
    --executor-id "$SPARK_EXECUTOR_ID" --cores "$SPARK_EXECUTOR_CORES" --resourceProfileId "$SPARK_RESOURCE_PROFILE_ID"
fi
exec "$role" "$@"
