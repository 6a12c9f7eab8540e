// Replication between zones on one peer: a loop for each geo-replicated volume of its node, and the routing of pulls.
//
//   standby's peer --federation link--> any peer of the primary zone --mesh--> the peer with the volume

import type { Duplex } from 'node:stream';
import { z } from 'zod';
import { joinStreams, type FederationLinks, type Mesh } from '../../../../mesh/index.ts';
import { failed, receiverChecksOf, SkeinError, type Actor } from '../../../../runtime/index.ts';
import { charterRecord } from '../../../objects/federation/charter.ts';
import { standbysOf } from '../../../objects/federation/primary-record.ts';
import {
  PULL_PROTOCOL,
  pullRequest,
  statusProtocol,
  type PullRequest,
  type StatusRequest,
  type VolumeStatus,
} from '../../../objects/storage/geo-protocol.ts';
import { nodeOfGeoVolume } from '../../../objects/storage/geo-volumes.ts';
import { sendSnapshot } from './snapshot-transfer.ts';
import { createVolumeLoop, type VolumeLoop } from './volume-loop.ts';
import { replicationOf, type GeoDependencies } from './volume-replication.ts';

export interface GeoReplication {
  /** Returns false if this node does not have the volume. */
  readonly serve: (zone: string, request: PullRequest, stream: Duplex) => boolean;
  readonly statuses: () => readonly VolumeStatus[];
  readonly stop: () => void;
}

/** `onFirstVolume` is called once, when this node first has such a volume. */
export function startGeoReplication(
  deps: GeoDependencies,
  onFirstVolume: (statuses: GeoReplication['statuses']) => void,
): GeoReplication {
  const { view, store, node } = deps;
  const loops = new Map<string, VolumeLoop>();
  let started = 0;
  const statuses = (): readonly VolumeStatus[] =>
    [...loops.values()].flatMap((loop) => loop.status() ?? []);
  const track = (id: string): void => {
    const volume = view.get('PersistentVolume', '', id);
    const { namespace = '', name: claim = '' } = volume?.spec?.claimRef ?? {};
    const isHere = volume !== undefined && nodeOfGeoVolume(volume) === node && claim !== '';
    // A move gives a volume to another claim.
    if (isHere && loops.get(id)?.claim === claim) return loops.get(id)!.wake();
    loops.get(id)?.stop();
    loops.delete(id);
    if (!isHere) return;
    if (started === 0) onFirstVolume(statuses);
    loops.set(id, createVolumeLoop(deps, { id, namespace, claim }, `${id}-${++started}`));
  };
  const wakeAll = (): void => loops.forEach((loop) => loop.wake());
  const stops = [
    view.watch(['PersistentVolume'], ({ key }) => track(key.name)),
    charterRecord.watch(store, wakeAll),
  ];
  for (const { metadata } of view.list('PersistentVolume')) track(metadata.name);
  return {
    statuses,
    serve: (zone, request, stream) => {
      void loops.get(request.id)?.serve(zone, request, stream);
      return loops.has(request.id);
    },
    stop: () => {
      stops.forEach((stop) => stop());
      loops.forEach((loop) => loop.stop());
    },
  };
}

export const volumeStatusActor: Actor<
  StatusRequest,
  GeoReplication['statuses'],
  GeoReplication['statuses']
> = {
  ...receiverChecksOf(statusProtocol),
  start: (statuses) => statuses,
  receive: (statuses, { replyTo }) => {
    replyTo.tell(statuses());
    return statuses;
  },
};

const forwardedPull = z.object({ zone: z.string().max(63), request: pullRequest });

/** Every peer may get a pull, also one without volumes. Returns a function that stops serving. */
export function servePulls(
  deps: Pick<GeoDependencies, 'store' | 'view' | 'clock'>,
  mesh: Pick<Mesh, 'self' | 'memberNamed' | 'openStream' | 'handleStream'>,
  federation: Pick<FederationLinks, 'handle'>,
  local: GeoReplication | undefined,
): () => void {
  const refuse = (stream: Duplex, why: string): Promise<void> =>
    sendSnapshot(stream, failed(new SkeinError('unavailable', why)), deps.clock);
  const route = async (zone: string, request: PullRequest, stream: Duplex): Promise<void> => {
    const { writers } = replicationOf(deps, request) ?? {};
    if (writers === undefined || !standbysOf(writers).includes(zone))
      return refuse(stream, `volume ${request.id} is not replicated to zone ${zone}`);
    if (local?.serve(zone, request, stream) === true) return undefined;
    const volume = deps.view.get('PersistentVolume', '', request.id);
    const node = volume && nodeOfGeoVolume(volume);
    const { peer = mesh.self } = mesh.memberNamed(node ?? '') ?? {};
    const opened =
      peer === mesh.self
        ? undefined
        : await mesh.openStream(peer, PULL_PROTOCOL, { zone, request });
    if (opened?.ok === true) return joinStreams(stream, opened.value);
    return refuse(stream, `the primary's node ${node ?? `for ${request.id}`} does not respond`);
  };
  const stops = [
    federation.handle('data', (zone, header, stream) => {
      const request = pullRequest.safeParse(header).data;
      void (request ? route(zone, request, stream) : refuse(stream, 'the request is invalid'));
    }),
    mesh.handleStream(PULL_PROTOCOL, (_peer, header, stream) => {
      const { zone = '', request } = forwardedPull.safeParse(header).data ?? {};
      if (request === undefined || local?.serve(zone, request, stream) !== true)
        void refuse(stream, "the primary's node does not serve the volume");
    }),
  ];
  return () => stops.forEach((stop) => stop());
}
