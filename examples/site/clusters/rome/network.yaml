apiVersion: muster.dev/v1alpha1
kind: Network
metadata:
  name: shopnet
spec:
  type: bridge
  bridge: { mode: vxlan }
  ipv4: { address: 10.21.0.1/24, nat: true, dhcp: true }
  ipv6: { address: none }
  namespaces: [shop]
