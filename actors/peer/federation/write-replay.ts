// Replays the unreplicated writes of a former home zone in its successor, as an administrator of this zone.

import { requestFromZone, type FederationLinks } from '../../../mesh/index.ts';
import { failed, ok, SkeinError, type Clock } from '../../../runtime/index.ts';
import {
  REPLAY_USER,
  writeResponse,
  type ForwardedWriteRequest,
} from '../../api/federation/write-protocol.ts';
import type { Status } from '../../api/status.ts';
import type { KubernetesObject } from '../../kinds/kinds.ts';
import type { ReplayedWrite, ReplayWrite } from '../../zone/federation/mirroring/write-replay.ts';

const REPLAY_TIMEOUT_MS = 10_000;
/** The home zone sees this user with this zone's prefix, and its RBAC rules decide. */
const USER = { name: REPLAY_USER, groups: ['system:masters'] };

function requestOf({ key, names, object, precondition }: ReplayedWrite): ForwardedWriteRequest {
  const { group, version, plural, namespaced } = names;
  const root = group === '' ? `/api/${version}` : `/apis/${group}/${version}`;
  const collection = `${root}${namespaced ? `/namespaces/${key.namespace}` : ''}/${plural}`;
  const request = (method: string, path: string, body: object): ForwardedWriteRequest => ({
    method,
    path,
    query: '',
    headers: { 'content-type': 'application/json', 'user-agent': 'skein-late-edits' },
    body: Buffer.from(JSON.stringify(body)),
    user: USER,
  });
  const { managedFields: _fields, ...metadata } = object?.metadata ?? {};
  if (precondition === undefined) {
    return { ...request('POST', collection, { ...object, metadata }), isStarted: true };
  }
  const resourceVersion = String(precondition.revision);
  const preconditions = { resourceVersion, uid: precondition.uid };
  const path = `${collection}/${encodeURIComponent(key.name)}`;
  return {
    ...(object === undefined
      ? request('DELETE', path, { kind: 'DeleteOptions', apiVersion: 'v1', preconditions })
      : request('PUT', path, { ...object, metadata: { ...metadata, ...preconditions } })),
    version: { here: resourceVersion, there: resourceVersion },
    checksDeletions: true,
  };
}

export const createWriteReplayer =
  (links: Pick<FederationLinks, 'open'>, clock: Clock): ReplayWrite =>
  async (write) => {
    const answered = await requestFromZone(links, clock, {
      zone: write.home,
      service: 'write',
      ask: {},
      message: requestOf(write),
      answer: writeResponse,
      withinMs: REPLAY_TIMEOUT_MS,
    });
    if (!answered.ok) return answered;
    const { status, body } = answered.value;
    if (status < 300) return ok((JSON.parse(body) as KubernetesObject).metadata?.uid ?? '');
    const { message = `status ${status}`, reason } = JSON.parse(body) as Partial<Status>;
    const isTransient = status >= 500 || status === 429;
    const code = isTransient ? 'unavailable' : reason === 'Conflict' ? 'conflict' : 'forbidden';
    return failed(new SkeinError(code, `${write.home} refused it: ${message}`));
  };
