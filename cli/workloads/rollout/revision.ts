// Reads one revision of a workload from its ReplicaSet or ControllerRevision. Pure.

interface Metadata {
  readonly labels?: Readonly<Record<string, string>>;
  readonly annotations?: Readonly<Record<string, string>>;
  readonly ownerReferences?: readonly { readonly uid: string }[];
}

/** A ReplicaSet or a ControllerRevision. */
export interface Kept {
  readonly metadata?: Metadata;
  readonly spec?: Readonly<Record<string, unknown>>;
  readonly revision?: number;
  readonly data?: { readonly spec: { readonly template: { readonly $patch?: string } } };
}

/** The revision annotation of a Deployment and its ReplicaSets. */
export const REVISION = 'deployment.kubernetes.io/revision';
const CHANGE_CAUSE = 'kubernetes.io/change-cause';
const TEMPLATE_HASH = 'pod-template-hash';

export interface Revision {
  readonly number: number;
  readonly cause: string | undefined;
  /** The pod template as its user wrote it. */
  readonly template: unknown;
}

/** A ReplicaSet's pod template, without the hash label that the controller adds. */
function templateOfSet({ spec }: Kept): unknown {
  const template = spec?.['template'] as { readonly metadata?: Metadata };
  const { [TEMPLATE_HASH]: _, ...labels } = template.metadata?.labels ?? {};
  return { ...template, metadata: { ...template.metadata, labels } };
}

function readRevision(stored: Kept): Revision {
  const { annotations } = stored.metadata ?? {};
  const cause = annotations?.[CHANGE_CAUSE];
  if (stored.data === undefined) {
    return { number: Number(annotations?.[REVISION] ?? 0), cause, template: templateOfSet(stored) };
  }
  const { $patch: _, ...template } = stored.data.spec.template;
  return { number: stored.revision ?? 0, cause, template };
}

/** The revisions of the workload with this uid, the oldest first. */
export const readRevisions = (all: readonly Kept[], uid: string | undefined): readonly Revision[] =>
  all
    .filter(({ metadata }) => metadata?.ownerReferences?.some((owner) => owner.uid === uid))
    .map(readRevision)
    .sort((a, b) => a.number - b.number);

/** The number of the present revision. */
export const presentRevision = (
  { metadata }: { readonly metadata?: Metadata },
  revisions: readonly Revision[],
): number => Number(metadata?.annotations?.[REVISION] ?? revisions.at(-1)?.number ?? 0);
