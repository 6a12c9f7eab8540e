// The revisions of a Deployment, and the remedy that returns to one. Pure.

import type { Stored } from '../../../kinds/kinds.ts';
import type { Remedy, Subject } from '../../../objects/health/finding.ts';
import type { ObjectView } from '../../../objects/objects.ts';
import { patchRemedy, targetOf } from './remedies.ts';

type ReplicaSet = Stored<'ReplicaSet'>;

export const revisionOf = ({ metadata }: ReplicaSet): number =>
  Number(metadata.annotations?.['deployment.kubernetes.io/revision'] ?? 0);

/** The newest first. */
export const revisionsOf = (
  { metadata }: { readonly metadata: { readonly uid: string } },
  view: ObjectView,
): readonly ReplicaSet[] =>
  view.listOwnedBy('ReplicaSet', metadata.uid).toSorted((a, b) => revisionOf(b) - revisionOf(a));

export function rollbackRemedy(text: string, owner: Subject, revision: ReplicaSet): Remedy {
  const { template } = revision.spec ?? {};
  const { 'pod-template-hash': _hash, ...labels } = template?.metadata?.labels ?? {};
  const value = { ...template, metadata: { ...template?.metadata, labels } };
  return patchRemedy(
    text,
    'Roll back',
    owner,
    [{ op: 'replace', path: '/spec/template', value }],
    ['rollout', 'undo', targetOf(owner), `--to-revision=${revisionOf(revision)}`],
  );
}
