#!/usr/bin/env bash
# cluster.sh COMMAND...: runs the command on the node of a one-node Kubernetes cluster, then removes the cluster.
# The cluster has its own namespaces and cgroups, and no route outside. Downloads and logs go to target/kubernetes.
# shellcheck source=system-tests/kubernetes/common.sh
source "$(dirname "${BASH_SOURCE[0]}")/common.sh"

skip() {
  say "skipped: $*"
  exit
}

check_machine() {
  local name
  ((EUID == 0)) || skip "it needs root"
  grep -qsx VERSION_CODENAME=bookworm /etc/os-release || skip "it needs the containerd of Debian 12"
  command -v micromamba >/dev/null || skip "it needs micromamba"
  for name in "${hierarchies[@]}"; do
    [[ -w /sys/fs/cgroup/$name ]] || skip "it needs cgroup v1, with a writable /sys/fs/cgroup/$name"
  done
  unshare --net --mount --cgroup true 2>/dev/null || skip "it may not create namespaces"
  (($(awk '/^MemTotal/ {print $2}' /proc/meminfo) > 22 << 20)) || skip "it needs 24 GB of memory"
  [[ -f $root/compare/target/triptych.jar ]] || fail "the jar is missing; run mvn -B -DskipTests package"
}

# Debian's packages are only unpacked, so that no service starts. The Dockerfile names the versions of Spark and S3's jars.
install_tools() {
  local package apt=(apt-get -qq -o "Dir::State::Lists=$tools/lists" -o "Dir::Cache=$tools/debs" -o APT::Sandbox::User=root)
  ! cmp -s "$dockerfile" "$tools/Dockerfile" || return 0
  rm -rf "$tools" "$images"
  mkdir -p "$tools"/{debs,lists/partial}
  cd "$tools/debs"
  timeout 600 "${apt[@]}" update
  timeout 600 "${apt[@]}" download containerd runc containernetworking-plugins nftables libnftables1 libnftnl11 \
    iproute2 libbpf1 libmnl0 libxtables12 tini
  for package in ./*.deb; do dpkg-deb -x "$package" "$tools/debian"; done
  timeout 900 micromamba create -y -q -p "$tools/conda" --override-channels -c conda-forge \
    kubernetes-server=1.34 kubernetes-client=1.34 etcd coredns seaweedfs=4.18
  timeout 900 micromamba create -y -q -p "$tools/image-python" --override-channels -c conda-forge python=3.10 pip
  pip_install() { timeout 900 "$tools/image-python/bin/python3" -m pip install -q --root-user-action ignore "$@"; }
  pip_install --no-deps --target "$tools/python" "pyspark==$(grep -oP 'apache/spark:\K[\d.]+' "$dockerfile")"
  sed -n 's/^RUN pip install //p' "$dockerfile" | { read -ra packages && pip_install "${packages[@]}"; }
  grep -o -- '-Dartifact=[^ ]*' "$dockerfile" | while read -r package; do
    timeout 900 mvn -B -q dependency:copy -DoutputDirectory="$tools/s3" "$package" </dev/null
  done
  cd "$root"
  cp "$dockerfile" "$tools"
}

# The cluster's cgroups are children of the caller's, so that the caller's limits still apply.
cgroups=()
create_cgroups() {
  local name parent
  for name in "${hierarchies[@]}"; do
    parent=/sys/fs/cgroup/$name$(sed -nE "s/^[0-9]+:(name=)?${name#unified}://p" /proc/self/cgroup)
    mkdir "$parent/kubernetes-$$"
    cgroups+=("$parent/kubernetes-$$")
    case $name in
      cpu) echo 4096 >"${cgroups[-1]}/cpu.shares" ;; # The weight of four threads; the default is that of one.
      cpuset) cp "$parent"/cpuset.{cpus,mems} "${cgroups[-1]}" ;;
      memory) echo 20G >"${cgroups[-1]}/memory.limit_in_bytes" ;;
    esac
  done
}

# The end of a PID namespace's first process ends all others, and with them the mounts and the network.
# shellcheck disable=SC2329 # A trap calls it.
remove_cluster() {
  local cgroup
  if [[ ${cluster-} ]]; then { kill -KILL "$cluster" && wait "$cluster"; } 2>/dev/null || true; fi
  for cgroup in "${cgroups[@]}"; do await "the removal of $cgroup" find "$cgroup" -depth -type d -delete; done
  rm -rf --one-file-system "$state"
}

(($# > 0)) || fail "expected a command"
check_machine
mkdir -p "$work"
exec 9>"$work/lock"
flock -n 9 || fail "another cluster uses $work"
rm -rf --one-file-system "$state" "$logs"
mkdir -m 700 "$state" "$logs"
trap remove_cluster EXIT
install_tools
"$here/image.sh"
create_cgroups
(
  for cgroup in "${cgroups[@]}"; do echo "$BASHPID" >"$cgroup/cgroup.procs"; done
  exec env -i PATH="$PATH" HOME="$state" \
    unshare --net --mount --uts --ipc --cgroup --pid --mount-proc --kill-child "$here/node.sh" "$@"
) &
cluster=$!
status=0
wait "$cluster" || status=$?
cluster=
exit "$status"
