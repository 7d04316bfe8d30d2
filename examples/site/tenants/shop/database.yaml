# Both clusters apply this. In the standby namespace, the volume and the instance arrive by replication.
apiVersion: muster.dev/v1alpha1
kind: Image
metadata:
  name: postgres
spec:
  source: { remote: registry, alias: 'postgres:17' }
---
apiVersion: muster.dev/v1alpha1
kind: StorageVolume
metadata:
  name: db-data
spec:
  pool: data
---
apiVersion: muster.dev/v1alpha1
kind: Instance
metadata:
  name: db
spec:
  image: postgres
  resources: { memory: 1GiB }
  env:
    - { name: PGDATA, value: /srv/data/postgres }
    - name: POSTGRES_PASSWORD
      valueFrom:
        secretKeyRef: { name: db-password, key: password }
  devices:
    root: { type: disk, disk: { path: /, pool: data } }
    data: { type: disk, disk: { path: /srv/data, volume: db-data } }
    eth0: { type: nic, nic: { network: shopnet } }
  readiness:
    command: [pg_isready, --host=127.0.0.1]
  standby:
    everySeconds: 300
