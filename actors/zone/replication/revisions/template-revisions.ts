// The revisions of a template, each kept as a numbered ControllerRevision: of a StatefulSet or a DaemonSet.

import type { ControllerRevision } from 'kubernetes-types/apps/v1.d.ts';
import type { PodTemplateSpec } from 'kubernetes-types/core/v1.d.ts';
import { randomUuid } from '../../../../runtime/index.ts';
import type { Moment } from '../../duties/controller.ts';
import { controllerOf, timestamp } from '../../../kinds/meta/meta.ts';
import type { ObjectView, ObjectWrite } from '../../../objects/objects.ts';
import type { Stored } from '../../../kinds/kinds.ts';
import { controllerReference } from '../../../kinds/meta/owner-reference.ts';
import { matchesLabels, selectorOf } from '../../../kinds/values/label-selectors.ts';
import { hash32 } from '../../../kinds/values/stable-hash.ts';
import { canonicalJson, sameJson, sortedJson } from '../../../kinds/values/canonical-json.ts';
import { encodeSafely } from '../deployment/safe-encoding.ts';

const DEFAULT_HISTORY_LIMIT = 10;
/**
 * This annotation is not copied to revisions: it can be as long as the whole object, and does not describe the
 * revision.
 */
const NOT_COPIED = 'kubectl.kubernetes.io/last-applied-configuration';

/** The owner of the template. */
export interface RevisionOwner {
  readonly kind: 'DaemonSet' | 'StatefulSet';
  readonly object: Stored<'DaemonSet'> | Stored<'StatefulSet'>;
  /** The label of a revision with the hash in its name. */
  readonly hashLabel: string;
}

/** The patch with which `kubectl rollout undo` restores a template. */
interface RevisionData {
  readonly spec: { readonly template: PodTemplateSpec & { readonly $patch?: string } };
}

export interface TemplateRevisions {
  /** The revision of the present template. */
  readonly update: Stored<'ControllerRevision'>;
  /** All revisions that existed before, oldest first. */
  readonly known: readonly Stored<'ControllerRevision'>[];
  /** Creates or renumbers the present revision, and deletes those beyond the history limit. */
  readonly writes: readonly ObjectWrite[];
  readonly collisionCount: number | undefined;
}

const nameOf = ({ metadata }: Stored<'ControllerRevision'>): string => metadata.name;

/**
 * A revision's data, with sorted keys, because kubectl compares the bytes to find the revision of the current template.
 */
const dataOf = ({ spec }: Stored<'DaemonSet'> | Stored<'StatefulSet'>): RevisionData =>
  sortedJson({
    spec: { template: { ...spec!.template, $patch: 'replace' } },
  });

export function templateOf(revision: ControllerRevision): PodTemplateSpec {
  const { $patch: _patch, ...template } = (revision.data as RevisionData).spec.template;
  return template;
}

function newRevision(
  view: ObjectView,
  { kind, object, hashLabel }: RevisionOwner,
  revision: number,
  moment: Moment,
): { readonly made: Stored<'ControllerRevision'>; readonly collisions: number } {
  const data = dataOf(object);
  const { name, namespace, annotations } = object.metadata;
  let collisions = object.status?.collisionCount ?? 0;
  const hashed = (): string =>
    encodeSafely(hash32(`${canonicalJson(data)}${collisions === 0 ? '' : collisions}`));
  while (view.get('ControllerRevision', namespace, `${name}-${hashed()}`) !== undefined) {
    collisions++;
  }
  const hash = hashed();
  const copied = Object.entries(annotations ?? {}).filter(([key]) => key !== NOT_COPIED);
  const made: Stored<'ControllerRevision'> = {
    apiVersion: 'apps/v1',
    kind: 'ControllerRevision',
    metadata: {
      name: `${name}-${hash}`,
      namespace,
      uid: randomUuid(moment.random),
      creationTimestamp: timestamp(moment.nowMs),
      labels: { ...object.spec?.template.metadata?.labels, [hashLabel]: hash },
      ...(copied.length === 0 ? {} : { annotations: Object.fromEntries(copied) }),
      ownerReferences: [controllerReference(kind, object)],
    },
    data,
    revision,
  };
  return { made, collisions };
}

/**
 * The owner's revisions, oldest first. A new owner adopts those that an earlier owner of the same pods left, so that
 * these pods count as up to date.
 */
function revisionsOf(
  view: ObjectView,
  { kind, object }: RevisionOwner,
): { readonly known: readonly Stored<'ControllerRevision'>[]; readonly isAdopted: boolean } {
  const oldestFirst = (a: Stored<'ControllerRevision'>, b: Stored<'ControllerRevision'>): number =>
    a.revision - b.revision || (nameOf(a) < nameOf(b) ? -1 : 1);
  const own = view.listOwnedBy('ControllerRevision', object.metadata.uid);
  if (own.length > 0) return { known: [...own].sort(oldestFirst), isAdopted: false };
  const selector = selectorOf(object.spec?.selector);
  const adopted = view
    .list('ControllerRevision', object.metadata.namespace)
    .filter(({ metadata }) => matchesLabels(selector, metadata.labels))
    .filter((revision) => controllerOf(revision) === undefined)
    .map((revision) => {
      const others = revision.metadata.ownerReferences ?? [];
      const ownerReferences = [...others, controllerReference(kind, object)];
      return { ...revision, metadata: { ...revision.metadata, ownerReferences } };
    });
  return { known: adopted.sort(oldestFirst), isAdopted: true };
}

/** `inUse` are the names of revisions that are kept regardless of their age, such as those of pods. */
export function templateRevisions(
  view: ObjectView,
  owner: RevisionOwner,
  inUse: ReadonlySet<string>,
  moment: Moment,
): TemplateRevisions {
  const { object } = owner;
  const { known, isAdopted } = revisionsOf(view, owner);
  const newest = known.at(-1)?.revision ?? 0;
  const wanted = dataOf(object);
  const same = known.findLast(({ data }) => sameJson(data, wanted));
  const writes: ObjectWrite[] = [];
  let update: Stored<'ControllerRevision'>;
  let collisionCount = object.status?.collisionCount;
  if (same === undefined) {
    const { made, collisions } = newRevision(view, owner, newest + 1, moment);
    update = made;
    if (collisions > 0) collisionCount = collisions;
    writes.push({ type: 'create', kind: 'ControllerRevision', object: update });
  } else {
    // After a rollback the old template becomes the newest revision again.
    update = same.revision < newest ? { ...same, revision: newest + 1 } : same;
  }
  const live = new Set([nameOf(update), ...inUse]);
  const past = known.filter((one) => !live.has(nameOf(one)));
  const limit = object.spec?.revisionHistoryLimit ?? DEFAULT_HISTORY_LIMIT;
  const gone = new Set(past.slice(0, Math.max(0, past.length - limit)));
  for (const one of known) {
    const next = one === same ? update : one;
    if (gone.has(one)) writes.push({ type: 'delete', kind: 'ControllerRevision', object: one });
    else if (isAdopted || next !== one) {
      writes.push({ type: 'update', kind: 'ControllerRevision', object: next });
    }
  }
  return { update, known, writes, collisionCount };
}
