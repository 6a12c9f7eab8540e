// Fills in the defaults of a volume's source, for pods and for PersistentVolumes.

const SOURCE_DEFAULTS: Readonly<Record<string, object>> = {
  azureDisk: { cachingMode: 'ReadWrite', kind: 'Shared', fsType: 'ext4', readOnly: false },
  hostPath: { type: '' },
  iscsi: { iscsiInterface: 'default' },
  rbd: { pool: 'rbd', user: 'admin', keyring: '/etc/ceph/keyring' },
  scaleIO: { storageMode: 'ThinProvisioned', fsType: 'xfs' },
};

/** `volume` holds its source in a field that is named after the source's type. */
export function setSourceDefaults(volume: object): void {
  for (const [source, defaults] of Object.entries(SOURCE_DEFAULTS)) {
    const given = (volume as Readonly<Record<string, object | undefined>>)[source];
    if (given !== undefined) Object.assign(given, { ...defaults, ...given });
  }
}
