// The undeletion of a volume as an API resource: creates the PersistentVolume that gets a copy's data back.

import { z } from 'zod';
import { randomUuid } from '../../../runtime/index.ts';
import type { ExtraResource } from '../../api/extra-resources.ts';
import { provisionedVolume } from '../../node/storage/local/local-provisioning.ts';
import { spreadOf } from '../../objects/federation/charter.ts';
import { zonesWithVolume } from '../../objects/federation/claim-zones.ts';
import { undeletedVolumeName, VOLUME_UNDELETIONS } from '../../objects/storage/volume-trash.ts';
import { apiVersion, refuse, reply } from '../extra-replies.ts';
import { parseSpec } from '../zone-settings.ts';
import { planUndeletion } from './undelete-request.ts';
import { findCopy, mayCreateClaims, type TrashDependencies } from './trash-access.ts';

const BARRIER_TIMEOUT_MS = 5_000;

/** An object of kind VolumeUndeletion in skein.dev/v1. It has the name of its claim. */
export interface VolumeUndeletion {
  readonly status: {
    readonly volume: string | undefined;
    /** The zones that have a volume for the claim, as far as this zone knows. None unless the namespace is spread. */
    readonly zones: readonly string[];
  };
}

const undeletionSpec = z.object({
  copy: z.string().max(300),
  claim: z
    .string()
    .max(253)
    .regex(/^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$/, 'must have only a-z, 0-9, "-" and "."'),
});

export function volumeUndeletions(deps: TrashDependencies): ExtraResource {
  const { store, objects, clock, random } = deps;
  const { view } = objects;
  const kind = 'VolumeUndeletion';
  const show = (namespace: string, name: string, status: VolumeUndeletion['status']) =>
    reply({ kind, apiVersion, metadata: { namespace, name }, status });

  const undelete: ExtraResource['handler'] = async (request) => {
    const spec = parseSpec(undeletionSpec, request);
    if (!spec.ok) return spec;
    const found = await findCopy(deps, request, spec.value.copy);
    if (!found.ok) return found;
    const current = await store.barrier(BARRIER_TIMEOUT_MS);
    if (!current.ok) return current;
    const { namespace, query } = request;
    const { claim } = spec.value;
    const { entry } = found.value;
    const planned = planUndeletion(view, store.view, { ...found.value, namespace, claim });
    if (!planned.ok) return planned;
    if (planned.value !== undefined && !query.has('dryRun')) {
      const stamp = { nowMs: clock.wallMs(), uid: randomUuid(random) };
      const object = provisionedVolume(planned.value, stamp);
      if ('refusal' in object) return refuse('invalid', object.refusal);
      const write = { type: 'create', kind: 'PersistentVolume', object } as const;
      const written = await objects.write([write], undefined, request.behalf);
      // A second request may have created the volume meanwhile.
      if (!written.ok && written.error.code !== 'already-exists') return written;
    }
    const zones = [spreadOf(store.view, namespace)?.self ?? []].flat();
    return show(namespace, claim, { volume: undeletedVolumeName(entry.id), zones });
  };

  return {
    namespaced: true,
    plural: VOLUME_UNDELETIONS,
    singular: 'volumeundeletion',
    kind,
    description:
      'A create makes a PersistentVolume that gets the data of the DeletedVolume `copy`, and is reserved for the ' +
      'claim `claim`, which the client then creates. A get with the name of the claim shows its volume, and the ' +
      'zones that have one. Only for administrators.',
    spec: undeletionSpec,
    verbs: ['get', 'create'],
    handler: (request) => {
      const { verb, namespace, name } = request;
      if (!mayCreateClaims(request, namespace))
        return refuse('forbidden', `you may not create claims in namespace ${namespace}`);
      if (verb === 'create') return undelete(request);
      const claim = view.get('PersistentVolumeClaim', namespace, name);
      if (claim === undefined)
        return refuse('not-found', `namespace ${namespace} has no claim "${name}"`);
      const zones = spreadOf(store.view, namespace) ? zonesWithVolume(store.view, claim) : [];
      return show(namespace, name, { volume: claim.spec?.volumeName, zones });
    },
  };
}
