// The marks of objects that a command creates for its own use: helper pods, and the copies that a backup reads. Pure.

import type { ObjectMeta } from 'kubernetes-types/meta/v1.d.ts';

/** The label's value says what the object is for. */
export const TEMPORARY_LABEL = 'skein.dev/temporary';
/** The annotation with the seconds from the object's creation until it is deleted. Its command keeps raising them. */
export const LIFETIME_ANNOTATION = 'skein.dev/lifetime-seconds';

export const isTemporary = ({ metadata }: { readonly metadata?: ObjectMeta }): boolean =>
  metadata?.labels?.[TEMPORARY_LABEL] !== undefined;
