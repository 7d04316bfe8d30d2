apiVersion: muster.dev/v1alpha1
kind: Instance
metadata:
  name: web-1
  namespace: default
  labels:
    app: web
spec:
  image: busybox
  profiles: [default, small]
  placement:
    placementGroup: web
---
apiVersion: muster.dev/v1alpha1
kind: Instance
metadata:
  name: web-2
  namespace: default
  labels:
    app: web
spec:
  image: busybox
  profiles: [default, small]
  placement:
    placementGroup: web
---
apiVersion: muster.dev/v1alpha1
kind: Instance
metadata:
  name: web-3
  namespace: default
  labels:
    app: web
spec:
  image: busybox
  profiles: [default, small]
  placement:
    placementGroup: web
