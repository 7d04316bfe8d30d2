# As little as an instance can say: the profile "default" brings its disk and its network.
apiVersion: muster.dev/v1alpha1
kind: Instance
metadata:
  name: hello
  namespace: default
spec:
  image: busybox
