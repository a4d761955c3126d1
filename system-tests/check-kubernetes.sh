#!/usr/bin/env bash
# Runs the commands of docs/tasks/kubernetes.md against a Kubernetes control plane on loopback. There are no nodes, so pods
# are created but never start. Installs Kubernetes into target/kubernetes with micromamba. The Spark checks need the
# built jar and a distribution: SPARK_HOME, or one that bin/check-spark-versions has installed.
set -Eeuo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."
root=$PWD
tools=$root/target/kubernetes
work=$root/target/check-kubernetes
jar=$root/compare/target/triptych.jar

say() { echo "check-kubernetes: $*"; }
fail() {
  say "failed: $*; the logs are in $work" >&2
  exit 1
}
trap 'fail "line $LINENO: $BASH_COMMAND"' ERR

if [[ ! -x $tools/bin/kube-apiserver || ! -x $tools/bin/kubectl || ! -x $tools/bin/etcd ]]; then
  if ! command -v micromamba >/dev/null; then
    say "skipped: micromamba is not installed"
    exit
  fi
  timeout 600 micromamba create -y -q -p "$tools" --override-channels -c conda-forge \
    kubernetes-server=1.34 kubernetes-client=1.34 etcd
fi

rm -rf "$work"
mkdir -p "$work"
chmod 700 "$work"
cd "$work"
ln -s "$root/docs" docs
# Nothing may reach the user's own cluster, directly or through a proxy.
unset "${!KUBERNETES_@}" {http,https,all}_proxy {HTTP,HTTPS,ALL}_PROXY HADOOP_CONF_DIR
export KUBECONFIG=$work/admin.kubeconfig KUBECACHEDIR=$work/cache SPARK_CONF_DIR=$work SPARK_LOCAL_IP=127.0.0.1
export SPARK_SUBMIT_OPTS="-XX:TieredStopAtLevel=1 -XX:+UseSerialGC"

pids=()
clean_up() {
  if ((${#pids[@]} > 0)); then
    kill -KILL "${pids[@]}" || true
    wait
  fi 2>/dev/null
  rm -rf etcd certificates ./*.kubeconfig ./*.key tokens.csv
}
trap clean_up EXIT

# start NAME COMMAND...
start() {
  "${@:2}" >"$1.log" 2>&1 &
  pids+=($!)
}

# await WHAT COMMAND...
await() {
  local deadline=$((SECONDS + 120))
  until "${@:2}" >await.log 2>&1; do
    ((SECONDS < deadline)) || fail "timed out waiting for $1"
    sleep 0.5
  done
}

# expect WHAT EXPECTED ACTUAL
expect() {
  [[ $3 == "$2" ]] || fail "$1: expected '$2', got '$3'"
}

kubectl() {
  local strict=()
  [[ " $* " != *" apply "* ]] || strict=(--validate=strict --warnings-as-errors)
  "$tools/bin/kubectl" --request-timeout=30s "$@" "${strict[@]}"
}

# get JSONPATH RESOURCE...
get() { kubectl -n triptych get -o "jsonpath=$1" "${@:2}"; }

# has_pods COUNT SELECTOR
has_pods() { (($(get '{.items[*].metadata.name}' pods -l "$2" | wc -w) == $1)); }

# kubeconfig TOKEN
kubeconfig() {
  cat <<EOF
apiVersion: v1
kind: Config
clusters: [{name: test, cluster: {server: "$API_SERVER", certificate-authority: "$work/certificates/apiserver.crt"}}]
users: [{name: test, user: {token: "$1"}}]
contexts: [{name: test, context: {cluster: test, user: test}}]
current-context: test
EOF
}

start_control_plane() {
  local client peer port token
  read -r client peer port < <(python3 -c '
import socket
sockets = [socket.create_server(("127.0.0.1", 0)) for _ in range(3)]
print(*(s.getsockname()[1] for s in sockets))')
  API_SERVER=https://127.0.0.1:$port
  token=$(openssl rand -hex 16)
  echo "$token,admin,admin,system:masters" >tokens.csv
  kubeconfig "$token" >"$KUBECONFIG"
  openssl genrsa -out accounts.key 2048 2>/dev/null
  cat >audit.yaml <<EOF
apiVersion: audit.k8s.io/v1
kind: Policy
rules: [{level: Metadata, userGroups: ["system:serviceaccounts"]}]
EOF
  start etcd "$tools/bin/etcd" --data-dir etcd --listen-peer-urls "http://127.0.0.1:$peer" \
    --initial-advertise-peer-urls "http://127.0.0.1:$peer" --initial-cluster "default=http://127.0.0.1:$peer" \
    --listen-client-urls "http://127.0.0.1:$client" --advertise-client-urls "http://127.0.0.1:$client"
  # WatchList needs a newer etcd than 3.4.
  start apiserver "$tools/bin/kube-apiserver" --etcd-servers "http://127.0.0.1:$client" --cert-dir certificates \
    --bind-address 127.0.0.1 --advertise-address 127.0.0.1 --secure-port "$port" --endpoint-reconciler-type none \
    --feature-gates WatchList=false \
    --service-cluster-ip-range 10.0.0.0/24 --token-auth-file tokens.csv --authorization-mode RBAC \
    --service-account-issuer "$API_SERVER" --service-account-key-file accounts.key \
    --service-account-signing-key-file accounts.key --audit-policy-file audit.yaml --audit-log-path audit.log
  await "the API server" kubectl get --raw /readyz
  start controllers "$tools/bin/kube-controller-manager" --kubeconfig "$KUBECONFIG" --secure-port 0 \
    --leader-elect=false --controllers serviceaccount,statefulset,job
}

# The page's spark-submit command would wait for a driver that never starts.
spark-submit() {
  [[ -z $spark ]] || timeout 120 "$spark/bin/spark-submit" --conf spark.kubernetes.submission.waitAppCompletion=false \
    "$@" >submit.log 2>&1
}

check_documented_commands() {
  printf '%s=unused\n' AWS_ACCESS_KEY_ID AWS_SECRET_ACCESS_KEY >s3.env
  # shellcheck disable=SC2016 # The backticks are Markdown's.
  sed -n '/bin\/check-kubernetes runs it/,/^```$/{/^<!--/d; /^```/d; p}' docs/tasks/kubernetes.md >commands.sh
  # shellcheck source=/dev/null
  source commands.sh
  await "the StatefulSet's pods" has_pods 2 app=triptych-ps
  await "the Job's pod" has_pods 1 job-name=triptych-train
  expect "volume claims" "shards-triptych-ps-0 shards-triptych-ps-1" "$(get '{.items[*].metadata.name}' pvc)"
  say "the manifests are accepted, and their pods are created"
}

# The API server accepts pods that refer to missing secrets.
check_secrets() {
  expect "secrets used by $1" "triptych-s3 triptych-secret" \
    "$(get '{..secretName} {..secretRef.name} {..secretKeyRef.name}' pods -l "$1" | xargs -n 1 | sort -u | xargs)"
  kubectl -n triptych get secrets triptych-s3 triptych-secret >/dev/null
}

check_cluster_mode() {
  expect "the driver's account" spark "$(get '{.items[*].spec.serviceAccountName}' pods -l spark-role=driver)"
  check_secrets spark-role=driver
  say "spark-submit's driver pod is accepted"
}

# Runs the driver container's command here, with local values for what only exists in a cluster.
check_sidecar_driver() {
  local pod account argument arguments=() driver
  pod=$(get '{.items[0].metadata.name}' pods -l job-name=triptych-train)
  account=$(get '{.spec.serviceAccountName}' pod "$pod")
  kubeconfig "$(kubectl -n triptych create token "$account")" >driver.kubeconfig
  openssl rand -hex 32 >secret.key
  while IFS= read -r argument; do
    argument=${argument//"\$(POD_IP)"/127.0.0.1}
    argument=${argument//"\$(POD_NAME)"/$pod}
    argument=${argument//"\$(POD_NAMESPACE)"/triptych}
    case $argument in
      --master=*) argument=--master=k8s://$API_SERVER ;;
      --conf=spark.authenticate.secret.file=*) argument=${argument%=*}=$work/secret.key ;;
      /opt/triptych/triptych.jar) argument=$jar ;;
      --out=*) argument=--out=$work/out ;;
      --servers=*) argument=--servers=${API_SERVER#https://} ;; # A port of ours; the driver is stopped before it trains.
    esac
    arguments+=("$argument")
  done < <(get '{range .spec.containers[0].args[*]}{@}{"\n"}{end}' pod "$pod")
  start driver env KUBECONFIG="$work/driver.kubeconfig" "$spark/bin/spark-submit" --conf spark.ui.enabled=false \
    --conf spark.scheduler.maxRegisteredResourcesWaitingTime=10m "${arguments[@]}"
  driver=$!
  await "the executor pods" has_pods 4 spark-role=executor
  expect "the executors' owner" "$pod $pod $pod $pod" \
    "$(get '{.items[*].metadata.ownerReferences[*].name}' pods -l spark-role=executor)"
  check_secrets spark-role=executor
  kill "$driver"
  await "the deletion of the executor pods" has_pods 0 spark-role=executor
  await "the driver to exit" has_ended "$driver"
  unset 'pids[-1]'
  grep -q '"verb":"deletecollection"' audit.log || fail "the audit log does not show the driver's cleanup"
  expect "requests denied to the driver" "" "$(grep '"code":403' audit.log | grep -o '"requestURI":"[^"]*"' || true)"
  say "the service account can create and delete executors, which the driver's pod owns"
}

has_ended() { ! kill -0 "$1"; }

spark=${SPARK_HOME-}
if [[ -z $spark ]]; then
  for candidate in "$root"/target/spark-versions/*/lib/python*/site-packages/pyspark; do
    [[ ! -d $candidate ]] || spark=$candidate
  done
fi
[[ -f $jar ]] || spark=
export SPARK_HOME=$spark

start_control_plane
check_documented_commands
check_secrets job-name=triptych-train
if [[ $spark ]]; then
  check_cluster_mode
  check_sidecar_driver
else
  say "skipped spark-submit and the service account's rights: build the jar and set SPARK_HOME"
fi
say "passed in $SECONDS s"
