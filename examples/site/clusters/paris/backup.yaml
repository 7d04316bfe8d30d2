apiVersion: muster.dev/v1alpha1
kind: BackupSchedule
metadata:
  name: nightly
spec:
  # A mount from another site. The directory must exist.
  to: /mnt/backups/paris
  member: paris1
  keySecretName: backup-key
  schedule: '0 3 * * *'
  keepDaily: 7
