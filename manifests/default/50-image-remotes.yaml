# Where "muster launch images:debian/13" and "ubuntu:24.04" come from. Change and remove them as you like.
apiVersion: muster.dev/v1alpha1
kind: ImageRemote
metadata:
  name: images
spec:
  description: Many distributions, built every day
  url: https://images.linuxcontainers.org
---
apiVersion: muster.dev/v1alpha1
kind: ImageRemote
metadata:
  name: ubuntu
spec:
  description: Releases of Ubuntu
  url: https://cloud-images.ubuntu.com/releases
---
apiVersion: muster.dev/v1alpha1
kind: ImageRemote
metadata:
  name: ubuntu-daily
spec:
  description: Ubuntu as it was built last night
  url: https://cloud-images.ubuntu.com/daily
---
apiVersion: muster.dev/v1alpha1
kind: ImageRemote
metadata:
  name: ubuntu-minimal
spec:
  description: Releases of Ubuntu without what only people need
  url: https://cloud-images.ubuntu.com/minimal/releases
---
apiVersion: muster.dev/v1alpha1
kind: ImageRemote
metadata:
  name: ubuntu-minimal-daily
spec:
  description: Minimal Ubuntu as it was built last night
  url: https://cloud-images.ubuntu.com/minimal/daily
---
apiVersion: muster.dev/v1alpha1
kind: ImageRemote
metadata:
  name: lxd-images
spec:
  description: Canonical's builds of many distributions, which current LXD clients call "images"
  url: https://images.lxd.canonical.com
---
apiVersion: muster.dev/v1alpha1
kind: ImageRemote
metadata:
  name: docker
spec:
  description: Applications of Docker Hub
  protocol: oci
  url: https://docker.io
