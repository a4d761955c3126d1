#!/usr/bin/env bash
# node.sh COMMAND...: the first process in the namespaces that cluster.sh creates. Starts Kubernetes with cluster DNS, four
# volumes and the S3 bucket "bucket". The command runs beside docs/ and s3.env, and finds kubectl, spark-submit and $API_SERVER.
# shellcheck source=system-tests/kubernetes/common.sh
source "$(dirname "${BASH_SOURCE[0]}")/common.sh"
(($$ == 1)) || fail "only cluster.sh may start this script"
node=10.244.0.1 pods=10.244.0.0/24 services=10.96.0.0/24
export API_SERVER=https://$node:6443 KUBECONFIG=$state/kubeconfig KUBECACHEDIR=$state/cache
export PATH=$tools/conda/bin:$tools/debian/usr/bin:$tools/debian/usr/sbin:$tools/debian/bin:$SPARK_HOME/bin:$PATH
export LD_LIBRARY_PATH=$tools/debian/usr/lib/$HOSTTYPE-linux-gnu SPARK_SUBMIT_OPTS="-XX:TieredStopAtLevel=1 -XX:+UseSerialGC"

isolate() {
  local name options setting
  hostname node
  mount -n -t tmpfs tmpfs /run
  umount -R /sys # runc and the kubelet would find the inherited cgroup mounts first.
  mount -t sysfs -o ro sysfs /sys
  mount -t tmpfs tmpfs /sys/fs/cgroup
  for name in "${hierarchies[@]}"; do
    case $name in
      unified) options=(-t cgroup2) ;;
      systemd) options=(-t cgroup -o "none,name=systemd") ;;
      *) options=(-t cgroup -o "$name") ;;
    esac
    mkdir "/sys/fs/cgroup/$name"
    mount "${options[@]}" cgroup "/sys/fs/cgroup/$name"
  done
  # Only the network's kernel settings belong to a namespace. The kubelet gets files with the values that it insists on.
  mount --bind /proc/sys/net /proc/sys/net
  mount --rbind /proc/sys /proc/sys
  mount -o remount,bind,ro /proc/sys
  for setting in vm/overcommit_memory=1 vm/panic_on_oom=0 kernel/panic=10 kernel/panic_on_oops=1 \
    kernel/keys/root_maxkeys=1000000 kernel/keys/root_maxbytes=25000000; do
    install -D <(echo "${setting#*=}") "$state/sysctl/${setting%=*}"
    mount --bind "$state/sysctl/${setting%=*}" "/proc/sys/${setting%=*}"
  done
  mkdir "$state/lib"
  mount --bind "$state/lib" /var/lib
  mount --bind "$logs" /var/log
  printf '%s\n' "127.0.0.1 localhost" "$node node" >"$state/hosts"
  echo "nameserver $node" >"$state/resolv.conf"
  for name in hosts resolv.conf; do mount --bind "$state/$name" "/etc/$name"; done
  ip link set lo up
  ip link add pods address 02:00:00:00:00:01 up type bridge
  ip address add "$node/24" dev pods
  ip route add "$services" dev pods
}

# start NAME COMMAND...
start() { (cd "$state" && exec "${@:2}" >"$logs/$1.log" 2>&1 </dev/null) & }

start_control_plane() {
  local token
  token=$(openssl rand -hex 16)
  echo "$token,admin,admin,system:masters" >"$state/tokens.csv"
  openssl genrsa -out "$state/accounts.key" 2048 2>/dev/null
  cat >"$KUBECONFIG" <<EOF
apiVersion: v1
kind: Config
clusters: [{name: test, cluster: {server: "$API_SERVER", certificate-authority: "$state/certificates/apiserver.crt"}}]
users: [{name: test, user: {token: "$token"}}]
contexts: [{name: test, context: {cluster: test, user: test}}]
current-context: test
EOF
  start etcd etcd --data-dir etcd
  # WatchList needs a newer etcd than 3.4.
  start apiserver kube-apiserver --etcd-servers http://127.0.0.1:2379 --cert-dir certificates \
    --bind-address "$node" --advertise-address "$node" --service-cluster-ip-range "$services" \
    --feature-gates WatchList=false,MutatingAdmissionPolicy=true --runtime-config admissionregistration.k8s.io/v1beta1=true \
    --token-auth-file tokens.csv --authorization-mode RBAC --service-account-issuer "$API_SERVER" \
    --service-account-key-file accounts.key --service-account-signing-key-file accounts.key
  await "the API server" kubectl get --raw /readyz
  start controllers kube-controller-manager --kubeconfig "$KUBECONFIG" --secure-port 0 --leader-elect=false \
    --root-ca-file certificates/apiserver.crt --flex-volume-plugin-dir plugins
  start scheduler kube-scheduler --kubeconfig "$KUBECONFIG" --secure-port 0 --leader-elect=false
  cat >"$state/Corefile" <<EOF
. {
  bind $node
  kubernetes cluster.local in-addr.arpa {
    kubeconfig $KUBECONFIG test
    ttl 30
  }
}
EOF
  start dns coredns
}

# No process asks for a lower OOM score or for more files than the caller has, which would need CAP_SYS_RESOURCE.
start_runtime() {
  mkdir "$state/cni"
  cat >"$state/cni/pods.conflist" <<EOF
{"cniVersion": "1.0.0", "name": "pods", "plugins": [{"type": "bridge", "bridge": "pods", "isGateway": true,
 "ipam": {"type": "host-local", "subnet": "$pods", "routes": [{"dst": "$services"}]}}]}
EOF
  cat >"$state/containerd.toml" <<EOF
version = 2
disabled_plugins = ["io.containerd.internal.v1.opt", "io.containerd.snapshotter.v1.aufs"]
[plugins."io.containerd.grpc.v1.cri"]
sandbox_image = "pause:1"
restrict_oom_score_adj = true
cni = {bin_dir = "$tools/debian/usr/lib/cni", conf_dir = "$state/cni"}
EOF
  start containerd containerd --config containerd.toml
  await containerd ctr version
  tar -C "$images" -c manifest.json {pause,triptych}.json {base,top}.tar | ctr -n k8s.io images import - >"$logs/import.log"
}

start_node() {
  cat >"$state/kubelet.yaml" <<EOF
apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
authentication: {anonymous: {enabled: true}, webhook: {enabled: false}}
authorization: {mode: AlwaysAllow}
clusterDNS: [$node]
clusterDomain: cluster.local
resolvConf: ""
volumePluginDir: $state/plugins
makeIPTablesUtilChains: false
oomScoreAdj: 0
maxOpenFiles: $(ulimit -Hn)
imageGCHighThresholdPercent: 100
evictionHard: {memory.available: 100Mi}
EOF
  start kubelet kubelet --config kubelet.yaml --kubeconfig "$KUBECONFIG" --node-ip "$node"
  start proxy kube-proxy --kubeconfig "$KUBECONFIG" --proxy-mode nftables --oom-score-adj 0 --conntrack-max-per-core 0
  await "the node" kubectl wait --for condition=Ready node/node
}

add_resources() {
  local volume
  for volume in volume-{1..4}; do
    mkdir "$state/$volume"
    # Unlike hostPath, a local volume obeys fsGroup.
    cat <<EOF
apiVersion: v1
kind: PersistentVolume
metadata: {name: $volume}
spec:
  capacity: {storage: 10Gi}
  accessModes: [ReadWriteOnce]
  local: {path: $state/$volume}
  nodeAffinity: {required: {nodeSelectorTerms: [{matchExpressions: [{key: kubernetes.io/os, operator: Exists}]}]}}
---
EOF
  done | kubectl apply -f -
  await "the default service account" kubectl get serviceaccount default
  printf '%s\n' AWS_ACCESS_KEY_ID=test "AWS_SECRET_ACCESS_KEY=$(openssl rand -hex 16)" >"$state/s3.env"
  kubectl create secret generic s3 --from-env-file "$state/s3.env"
  kubectl apply -f "$here/resources.yaml"
  await "the S3 server" curl -fsS -m 10 -X POST http://10.96.0.20:8888/buckets/bucket/
}

isolate
start_runtime
start_control_plane
start_node
add_resources >"$logs/resources.log"
say "the cluster is ready after $SECONDS s"
cd "$state"
ln -s "$root/docs" docs
"$@" || exit # Passes the command's status on, without the trap's message.
