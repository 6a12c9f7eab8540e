// Constants and rules that PersistentVolumes and PersistentVolumeClaims share.

import { forbidden, invalid, notSupported, type FieldError } from '../rules/field-errors.ts';
import type { KubernetesObject } from '../kinds.ts';
import { parseQuantity } from '../../values/quantity.ts';

type Errors = readonly FieldError[];

/** The access modes in the order in which they are shown, with their short forms. */
const ACCESS_MODES = {
  ReadWriteOnce: 'RWO',
  ReadOnlyMany: 'ROX',
  ReadWriteMany: 'RWX',
  ReadWriteOncePod: 'RWOP',
} as const;

/** The finalizer that keeps a claim while pods use it. */
export const CLAIM_PROTECTION = 'kubernetes.io/pvc-protection';
/** The finalizer that keeps a volume while it has a claim. */
export const VOLUME_PROTECTION = 'kubernetes.io/pv-protection';

/** The annotation of a PersistentVolume that names the nodes where it is mounted, separated by commas. */
export const MOUNTED_ON = 'skein.dev/mounted-on';

/**
 * Adds the protection finalizer at creation, since an object that is deleted right afterwards may already be in use.
 */
export function protect({ metadata }: KubernetesObject, finalizer: string): void {
  const finalizers = metadata?.finalizers ?? [];
  if (finalizers.includes(finalizer)) return;
  Object.assign(metadata ?? {}, { finalizers: [...finalizers, finalizer] });
}

export const VOLUME_MODES = ['Block', 'Filesystem'];

/** The annotation with the storage class, from before there was a field for it. */
const CLASS_ANNOTATION = 'volume.beta.kubernetes.io/storage-class';

/** The short forms of access modes, such as `RWO,ROX`. */
export const accessModesText = (modes: readonly string[] = []): string =>
  Object.entries(ACCESS_MODES)
    .filter(([mode]) => modes.includes(mode))
    .map(([, short]) => short)
    .join(',');

export const storageClassOf = (
  object: KubernetesObject & { readonly spec?: { readonly storageClassName?: string } },
): string =>
  object.metadata?.annotations?.[CLASS_ANNOTATION] ?? object.spec?.storageClassName ?? '';

/** The phase, or `Terminating` for an object that is being deleted. */
export const phaseText = (
  object: KubernetesObject & { readonly status?: { readonly phase?: string } },
): string =>
  object.metadata?.deletionTimestamp === undefined ? (object.status?.phase ?? '') : 'Terminating';

export function validateAccessModes(path: string, modes: readonly string[]): Errors {
  const supported = Object.keys(ACCESS_MODES);
  const errors = modes
    .filter((mode) => !supported.includes(mode))
    .map((mode) => notSupported(path, mode, supported));
  if (modes.length > 1 && modes.includes('ReadWriteOncePod')) {
    errors.push(forbidden(path, 'may not use ReadWriteOncePod with other access modes'));
  }
  return errors;
}

/** The size of storage must be above zero. */
export const validatePositive = (path: string, amount: string): Errors =>
  (parseQuantity(amount)?.nanos ?? 1n) > 0n
    ? []
    : [invalid(path, amount, 'must be greater than zero')];
