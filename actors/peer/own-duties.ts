// Which duties of its zone a peer may take. Those that it leaves are taken by others, if there are any. Pure.

import type { DutyDefinition } from '../zone/duties/duty.ts';
import type { PeerOptions } from './peer-options.ts';

/** What a kube-apiserver does by itself, so that its clients count on it where no controller runs. */
const OF_THE_API: ReadonlySet<string> = new Set([
  'api-availability',
  'api-endpoints',
  'definition',
  'extension-access',
  'flow-schema',
  'front-proxy',
  'role',
  'service-addresses',
  'service-range',
]);

export const ownDuties = (
  duties: readonly DutyDefinition[],
  { isWitness, hasControllers }: Pick<PeerOptions, 'isWitness' | 'hasControllers'>,
): readonly DutyDefinition[] =>
  duties
    .filter(({ isForWitnesses }) => isWitness !== true || isForWitnesses === true)
    .filter(({ name }) => hasControllers !== false || OF_THE_API.has(name));
