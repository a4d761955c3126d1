# shellcheck shell=bash disable=SC2034 # The scripts that source this file use its variables.
set -Eeuo pipefail
here=$(dirname "$(readlink -f "${BASH_SOURCE[0]}")")
root=${here%/*/*}
work=$root/target/kubernetes
tools=$work/tools images=$work/images state=$work/state logs=$work/logs
hierarchies=(cpu cpuacct cpuset memory devices freezer blkio pids systemd unified)
dockerfile=$root/docs/kubernetes/Dockerfile
export SPARK_HOME=$tools/python/pyspark

say() { echo "check-kubernetes: $*" >&2; }
fail() {
  say "failed: $*; the logs are in $logs"
  exit 1
}
trap 'fail "line $LINENO: $BASH_COMMAND"' ERR

# await WHAT COMMAND...
await() {
  local deadline=$((SECONDS + 240))
  until "${@:2}" >"$logs/await.log" 2>&1; do
    ((SECONDS < deadline)) || fail "timed out waiting for $1"
    sleep 1
  done
}
