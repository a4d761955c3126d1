"""Puts triptych.jar into the wheel and the sdist; in a checkout, builds it if it is out of date."""
import os
import shutil
import subprocess
from pathlib import Path

from setuptools import setup
from setuptools.command.build_py import build_py
from setuptools.command.sdist import sdist

HERE = Path(__file__).resolve().parent
ROOT = HERE.parent
BUILD_TIMEOUT_SECONDS = 3600


def build_jar() -> None:
    java_home = os.environ.get("JAVA_HOME")
    javac = shutil.which("javac", path=os.path.join(java_home, "bin") if java_home else None)
    maven = shutil.which("mvn")
    missing = []
    if not javac:
        missing.append(f"JDK 17 or later (no javac in {'JAVA_HOME' if java_home else 'PATH'})")
    if not maven:
        missing.append("Maven 3.8 or later (no mvn in PATH)")
    if missing:
        raise SystemExit(
            f"Building triptych.jar needs {' and '.join(missing)}. Install what is missing, or use a wheel."
        )
    try:
        subprocess.run(
            [maven, "-B", "-q", "-Pquick", "-pl", "compare", "-am", "package"],
            cwd=ROOT,
            check=True,
            timeout=BUILD_TIMEOUT_SECONDS,
        )
    except subprocess.SubprocessError as error:
        raise SystemExit(f"Maven could not build triptych.jar: {error}") from None


def provide_jar() -> None:
    built = ROOT / "compare" / "target" / "triptych.jar"
    inside = HERE / "triptych" / "triptych.jar"
    if (ROOT / "compare" / "pom.xml").exists():
        sources = [ROOT / "pom.xml", *ROOT.glob("*/pom.xml"), *ROOT.glob("*/src/main/**/*")]
        if not built.exists() or built.stat().st_mtime < max(each.stat().st_mtime for each in sources):
            build_jar()
        shutil.copyfile(built, inside)
    elif not inside.exists():
        raise SystemExit("Found neither triptych.jar nor its sources. Install from a full clone, a wheel or an sdist.")


class BuildWithJar(build_py):
    def run(self) -> None:
        provide_jar()
        super().run()


class SdistWithJar(sdist):
    def run(self) -> None:
        provide_jar()
        super().run()


setup(cmdclass={"build_py": BuildWithJar, "sdist": SdistWithJar})
