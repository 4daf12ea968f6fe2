version: v4.1.2
suite: trixie
packages: [openjdk-21-jre-headless]
otherSuites:
  - {suite: bookworm, packages: [openjdk-17-jre-headless]}
sources:
  # The package for Python has all of Spark. The image takes only the parts for the JVM.
  - name: spark
    url: https://conda.anaconda.org/conda-forge/noarch/pyspark-4.1.2-pyhd8ed1ab_0.conda
    sha256: 9dae1f7f07f25ae42e0771e1042ded716f47f3519205673e3b459cde9e4f0b67
    install: {pyspark/jars: /opt/spark/jars, pyspark/bin: /opt/spark/bin}
users: [spark]
directories: {/var/lib/spark: spark}
