# shellcheck shell=bash
# Shared by bin/lint and bin/fuzz, which source it from the repository root.
PATH=${JAVA_HOME:+$JAVA_HOME/bin:}$PATH

fail() {
  echo "${0##*/}: $*" >&2
  exit 2
}

# Prints the third-party class path of a module.
libraries() {
  cat "$1/target/test-classpath.txt" 2>/dev/null || fail "$1 is not built; run: mvn -B test-compile"
}
