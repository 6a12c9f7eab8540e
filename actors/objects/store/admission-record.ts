// A record that changes with every admission webhook and policy, so that no write can bypass a new one.
//
//   a webhook or policy is written --> the record is written with it
//   any other write                --> succeeds only if the record is as it was when the write was decided

import {
  atRevision,
  type Compare,
  type Operation,
  type StoreView,
} from '../../../consensus/index.ts';
import type { KindId, KindName } from '../../kinds/kinds.ts';
import type { RecordRule } from './proposed-writes.ts';

const KEY = '/skein/admission';

/** The kinds that configure admission. */
export const CONFIGURING = [
  'MutatingWebhookConfiguration',
  'ValidatingWebhookConfiguration',
  'MutatingAdmissionPolicy',
  'MutatingAdmissionPolicyBinding',
  'ValidatingAdmissionPolicy',
  'ValidatingAdmissionPolicyBinding',
] as const satisfies readonly KindName[];

const configuring: ReadonlySet<KindId> = new Set(CONFIGURING);
export const isConfiguring = (kind: KindId): boolean => configuring.has(kind);

type Records = Pick<StoreView, 'get'>;

/** The revision of the last change to a webhook or policy; 0 in a zone that has never had either. */
export const admissionRevision = (records: Records): number => records.get(KEY)?.modRevision ?? 0;

/**
 * The comparisons that fail a write if webhooks or policies have changed since the write was admitted at revision
 * `decidedAt`. Empty in a zone that has never had a webhook or policy.
 */
export const underAdmission = (records: Records, decidedAt: number): readonly Compare[] =>
  admissionRevision(records) === 0 ? [] : [atRevision(KEY, decidedAt)];

export const isUnderAdmission = (compare: readonly Compare[]): boolean =>
  compare.some(({ key }) => key === KEY);

/** The operation that accompanies each write of a webhook configuration or policy. */
export const admissionChange: Operation = { type: 'put', key: KEY, value: '' };

export const admissionRecordRule: RecordRule = {
  prefix: KEY,
  refuse: (_, { objects }) =>
    objects.some(({ key }) => isConfiguring(key.kind))
      ? undefined
      : 'it changes only together with a webhook or a policy',
};
