# docker build -f docs/kubernetes/Dockerfile -t triptych:0.1.0 .   (after: mvn -B -DskipTests package)

# hadoop-aws must have the version of Spark's hadoop-client jars, and the SDK the version that it depends on.
FROM maven:3.9-eclipse-temurin-17 AS s3
RUN mvn -B -q dependency:copy -DoutputDirectory=/s3 -Dartifact=org.apache.hadoop:hadoop-aws:3.4.1 && \
    mvn -B -q dependency:copy -DoutputDirectory=/s3 -Dartifact=software.amazon.awssdk:bundle:2.24.6

# AES-GCM stalls on Spark 4.0.1 and 4.1.0.
FROM apache/spark:4.0.5-scala2.13-java17-python3-ubuntu AS spark

FROM spark
USER root
RUN pip install --no-cache-dir numpy pandas
USER spark
# The AWS SDK contains an old SLF4J. Class paths name Spark's first, under a name without its version.
COPY --from=spark /opt/spark/jars/slf4j-api-*.jar /opt/triptych/slf4j-api.jar
COPY --from=s3 /s3/ /opt/spark/jars/
COPY compare/target/triptych.jar /opt/triptych/triptych.jar
COPY python/triptych /opt/triptych/python/triptych
COPY compare/target/triptych.jar /opt/triptych/python/triptych/triptych.jar
ENV PYTHONPATH=/opt/triptych/python
COPY --chmod=755 docs/kubernetes/entrypoint /opt/triptych/entrypoint
ENTRYPOINT ["/opt/triptych/entrypoint"]
