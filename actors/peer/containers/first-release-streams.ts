// Keeps unknown stream protocols away from peers of 0.1.0, which crash when they receive one.

import { FIRST_LEVEL } from '../../../consensus/index.ts';
import type { Mesh, NodeFacts } from '../../../mesh/index.ts';
import { failed, SkeinError } from '../../../runtime/index.ts';
import { podProtocols } from '../../node/containers/streams/mesh-pod-streams.ts';
import { supportedLevel } from '../../objects/supported-level.ts';

const { logs, exec, attach, connect } = podProtocols;
const KNOWN_TO_ALL: ReadonlySet<string> = new Set([logs, exec, attach, connect]);

function refusalOf(facts: NodeFacts, protocol: string): SkeinError | undefined {
  if (KNOWN_TO_ALL.has(protocol)) return undefined;
  const level = supportedLevel(facts);
  if (level === undefined)
    return new SkeinError('unavailable', 'it has not announced its version yet');
  if (level > FIRST_LEVEL) return undefined;
  const why = 'its version of Skein is too old for this; install the new one there';
  return new SkeinError('unsupported', why, { protocol });
}

/**
 * Wraps a mesh so that `openStream` fails with unsupported for such peers, and with unavailable while a peer's version
 * is unknown.
 */
export const withFirstReleaseGuard = <M extends Pick<Mesh, 'member' | 'openStream'>>(
  mesh: M,
): M => ({
  ...mesh,
  openStream: (to: string, protocol: string, header: unknown) => {
    const refusal = refusalOf(mesh.member(to)?.facts ?? {}, protocol);
    return refusal === undefined
      ? mesh.openStream(to, protocol, header)
      : Promise.resolve(failed(refusal));
  },
});
