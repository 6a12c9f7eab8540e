// Decides which duties a peer may hold. Other peers hold the rest, if there are any. Pure.

import type { DutyDefinition } from '../zone/duties/duty.ts';
import type { PeerOptions } from './peer-options.ts';

/** The duties that kube-apiserver performs itself, so that clients rely on them even where no controllers run. */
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
