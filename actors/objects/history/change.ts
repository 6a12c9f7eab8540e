// An entry of a namespace's change history, as it is stored and served: who changed which object, and how.

import type { FieldChange } from './field-changes.ts';

export interface RecordedChange {
  readonly time: string;
  readonly user: string;
  readonly action: 'created' | 'changed' | 'deleted';
  readonly kind: string;
  readonly name: string;
  /** `PLURAL.GROUP`, for a custom resource. */
  readonly resource?: string | undefined;
  /** The Compose project of the object. */
  readonly project?: string | undefined;
  /** Of a ConfigMap, a Secret or a custom resource only the names. */
  readonly fields: readonly FieldChange[];
  /** How many further fields changed. */
  readonly moreFields: number;
}

/** An object of kind Change in skein.dev/v1. */
export interface ChangeObject {
  readonly metadata: { readonly namespace: string; readonly name: string };
  readonly status: RecordedChange;
}

/** A user's name without the prefix of invited users and ServiceAccounts. */
export const userText = (user: string): string =>
  user.replace(/^(system:serviceaccount:[^:]+|user):/, '');
