# Three web servers, each on another member as long as there are enough.
apiVersion: muster.dev/v1alpha1
kind: PlacementGroup
metadata: { name: shop, namespace: default }
spec: { policy: spread, rigor: permissive }
---
apiVersion: muster.dev/v1alpha1
kind: InstanceSet
metadata: { name: shop, namespace: default }
spec:
  replicas: 3
  updateStrategy: { type: Replace } # their root disks are disposable
  template:
    metadata:
      labels: { app: shop }
    spec:
      image: busybox
      placement: { placementGroup: shop }
---
# Maintenance interrupts one of them at a time.
apiVersion: muster.dev/v1alpha1
kind: DisruptionBudget
metadata: { name: shop, namespace: default }
spec:
  selector:
    matchLabels: { app: shop }
  maxUnavailable: 1
