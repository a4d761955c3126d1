# shellcheck shell=bash
# Shared by bin/lint and bin/check-api, which source it from the repository root.
releases=(35fa6eb3 7490f2df e6d4b57c 7e8c8597 1a05cf10)
PATH=${JAVA_HOME:+$JAVA_HOME/bin:}$PATH

fail() {
  echo "${0##*/}: $*" >&2
  exit 2
}

# Prints the third-party class path of a module.
libraries() {
  cat "$1/target/test-classpath.txt" 2>/dev/null || fail "$1 is not built; run: mvn -B test-compile"
}

for release in "${releases[@]}"; do
  git cat-file -e "$release^{commit}" 2>/dev/null ||
    fail "commit $release is not in this checkout; use a full clone (git fetch --unshallow)"
done
