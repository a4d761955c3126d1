#!/usr/bin/env bash
# Builds the image of docs/kubernetes/Dockerfile without Docker or a registry, on a stand-in for Spark's image.
# shellcheck source=system-tests/kubernetes/common.sh
source "$(dirname "${BASH_SOURCE[0]}")/common.sh"

# Stands in for Spark's image: the same user and folders, with this machine's JDK and the programs that Spark's scripts use.
build_base_layer() {
  local tree=$images/base jdk programs
  jdk=$(dirname "$(dirname "$(readlink -f "$(command -v java)")")")
  mkdir -p "$tree"/{etc,usr/bin,opt/java,opt/spark/work-dir}
  mkdir -m 1777 "$tree/tmp"
  ln -s usr/bin "$tree/bin"
  mapfile -t programs < <(type -P bash sh env cat chmod dirname grep id ls mkdir ps readlink rm setsid sleep stat uname)
  cp -L "${programs[@]}" "$tools/debian/usr/bin/tini" "$tools/conda/bin/weed" "$tree/usr/bin"
  (cd "$jdk" && find -L bin conf lib release -type f -exec cp -L --parents -t "$tree/opt/java" {} +)
  cp -a "$tools/image-python" "$tree/opt/python"
  { ldd "$tree"/usr/bin/* "$jdk"/lib/server/libjvm.so "$jdk"/lib/lib{java,net,nio,zip}.so || true; } 2>/dev/null |
    grep -oE '\s/(usr/)?lib[^ ]*' | grep -v "$jdk" | sort -u | xargs cp -L --parents -t "$tree"
  # Native libraries inside jars still ask for these.
  cp -L --parents -t "$tree" /lib/*-linux-gnu/lib{dl.so.2,pthread.so.0,rt.so.1,util.so.1}
  printf '%s\n' root:x:0:0::/root:/bin/sh spark:x:185:185::/home/spark:/bin/sh >"$tree/etc/passwd"
  printf '%s\n' root:x:0: spark:x:185: >"$tree/etc/group"
  cp -R "$SPARK_HOME"/{bin,jars,python} "$tree/opt/spark"
  cp "$tools"/s3/*.jar "$tree/opt/spark/jars"
  touch "$tree/opt/spark/RELEASE"
  # On the class path, so that the manifests need no change. The only source of credentials is the environment.
  # SeaweedFS refuses a multipart copy that names an ETag.
  {
    echo '<configuration>'
    printf '<property><name>fs.s3a.%s</name><value>%s</value></property>\n' \
      endpoint http://s3.default:8333 endpoint.region us-east-1 path.style.access true change.detection.mode none \
      aws.credentials.provider software.amazon.awssdk.auth.credentials.EnvironmentVariableCredentialsProvider
    echo '</configuration>'
  } >"$images/core-site.xml"
  (cd "$images" && python3 -m zipfile -c "$tree/opt/spark/jars/local-s3.jar" core-site.xml)
  cp "$here/spark-entrypoint.sh" "$tree/opt/entrypoint.sh"
  chmod 755 "$tree/opt/entrypoint.sh" "$tree"/opt/spark/bin/*
  chown -R 185:185 "$tree/opt/spark"
  tar -C "$tree" --numeric-owner -cf "$images/base.tar" .
  rm -r "$tree"
  sha256sum <"$images/base.tar" | cut -d' ' -f1 >"$images/base.sum"
}

# Follows the Dockerfile's COPY instructions. The base layer has the files of the stage s3.
build_top_layer() {
  local words from
  rm -rf "$images/top"
  grep '^COPY' "$dockerfile" | grep -v -- --from=s3 | while read -ra words; do
    from=$root/${words[-2]}
    [[ ${words[1]} != --from=spark ]] || from=$(compgen -G "$SPARK_HOME${words[-2]#/opt/spark}")
    mkdir -p "$images/top${words[-1]%/*}"
    cp -R "$from" "$images/top${words[-1]}"
    [[ ${words[1]} != --chmod=* ]] || chmod "${words[1]#*=}" "$images/top${words[-1]}"
  done
  chmod -R a+rX "$images/top"
  tar -C "$images/top" --numeric-owner -cf "$images/top.tar" opt
}

# Describes two images in the format of "docker save": pause, which holds a pod's namespaces, and Triptych's.
# Its JVMs use only the quick compiler, to start sooner on few cores.
describe_images() {
  local base top
  base=sha256:$(<"$images/base.sum") top=sha256:$(sha256sum <"$images/top.tar" | cut -d' ' -f1)
  cat >"$images/pause.json" <<EOF
{"os": "linux", "architecture": "amd64", "rootfs": {"type": "layers", "diff_ids": ["$base"]},
 "config": {"Entrypoint": ["/bin/sleep", "infinity"], "Env": ["PATH=/usr/bin"]}}
EOF
  cat >"$images/triptych.json" <<EOF
{"os": "linux", "architecture": "amd64", "rootfs": {"type": "layers", "diff_ids": ["$base", "$top"]},
 "config": {"Entrypoint": ["/opt/triptych/entrypoint"], "User": "spark", "WorkingDir": "/opt/spark/work-dir",
  "Env": ["PATH=/opt/java/bin:/opt/python/bin:/usr/bin", "JAVA_HOME=/opt/java", "SPARK_HOME=/opt/spark", "AWS_EC2_METADATA_DISABLED=true",
   $(sed -n 's/^ENV \(.*\)/"\1",/p' "$dockerfile") "JAVA_TOOL_OPTIONS=-XX:TieredStopAtLevel=1"]}}
EOF
  cat >"$images/manifest.json" <<EOF
[{"Config": "pause.json", "RepoTags": ["pause:1"], "Layers": ["base.tar"]},
 {"Config": "triptych.json", "RepoTags": ["triptych:0.1.0"], "Layers": ["base.tar", "top.tar"]}]
EOF
}

if [[ ! -s $images/base.sum ]]; then
  rm -rf "$images"
  build_base_layer
fi
build_top_layer
describe_images
