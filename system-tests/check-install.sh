#!/usr/bin/env bash
# Installs the Python package outside the checkout, from a wheel built from the sdist and from the
# git URL of HEAD, and runs "triptych compare" each time.
set -euo pipefail
root=$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
trap 'echo "check-install: failed at line $LINENO: $BASH_COMMAND" >&2' ERR
set -E
cd "$work"
unset SPARK_HOME PYTHONPATH
export SPARK_LOCAL_IP=127.0.0.1 TRIPTYCH_JAVA_OPTS=-XX:TieredStopAtLevel=1 PIP_DISABLE_PIP_VERSION_CHECK=1
url="git+file://$root@$(git -C "$root" rev-parse HEAD)#subdirectory=python"
python3 -m venv venv
install=(venv/bin/pip install -q --no-compile)

# fails_with PATTERN COMMAND...
fails_with() {
  if "${@:2}" >log 2>&1 || ! grep -q "$1" log; then
    cat log >&2
    echo "check-install: expected a failure with: $1" >&2
    exit 1
  fi
}

compare() {
  timeout 300 venv/bin/triptych compare --data synthetic:clicklog,rows=500,features=50 \
    --workers 2 --epochs 2 --no-weights --out "$1"
  test -s "$1/report.html"
  echo "check-install: $1: passed"
}

mkdir no-tools
ln -s "$(command -v git)" no-tools
without_tools=(env -u JAVA_HOME "PATH=$work/no-tools")

"${install[@]}" build
venv/bin/python -m build -q --sdist --outdir dist "$root/python"
"${without_tools[@]}" venv/bin/pip wheel -q --no-deps --wheel-dir dist dist/*.tar.gz
wheel=$(echo dist/*.whl)
"${without_tools[@]}" "${install[@]}" "$wheel"
fails_with 'Spark is not installed' venv/bin/triptych --version
"${install[@]}" "${wheel}[spark]"
compare wheel

venv/bin/pip uninstall -q -y triptych
# Without --no-cache-dir pip would reuse a wheel that it built for this commit before.
fails_with 'needs JDK 17.*Maven' "${without_tools[@]}" "${install[@]}" --no-cache-dir "$url"
"${install[@]}" --no-cache-dir "$url"
compare git
