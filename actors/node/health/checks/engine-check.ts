// Finds machines whose container engine is missing, unused, does not answer, or runs pods of an unknown peer.

import type { CheckResult } from '../../../objects/health/finding.ts';
import type { Check } from '../examination.ts';

const told = { check: 'engine' } as const;

export const ENGINE_REMEDY =
  'run `skein install --driver cri` on that machine, which sets up containerd; with `--driver process`, pods are programs of the machine';

export const engineCheck: Check = ({ peers }) =>
  peers.flatMap(({ name, machine }): readonly CheckResult[] => {
    const { engines = [], sockets = [], noEngine, isEngineAway = false } = machine ?? {};
    if (noEngine !== undefined) {
      const sentence = `${name} cannot run images, because it has no container engine: ${noEngine.why}`;
      // A peer in a terminal is often meant to run only processes.
      const severity = noEngine.isService ? 'fault' : 'note';
      return [{ ...told, severity, peers: [name], sentence, remedy: ENGINE_REMEDY }];
    }
    const answering = sockets.find(({ answers }) => answers);
    if (engines.join() === 'process' && answering !== undefined) {
      const sentence = `${name} runs pods as processes, without images, although a container engine answers at ${answering.path}`;
      const remedy = 'start it with --driver cri to run images';
      return [{ ...told, severity: 'note', peers: [name], sentence, remedy }];
    }
    if (!engines.includes('cri') || (answering !== undefined && !isEngineAway)) return [];
    const dead = answering ?? sockets[0];
    const sentence =
      dead === undefined
        ? `${name} finds no container engine socket: its pods cannot be started or stopped`
        : `the container engine of ${name} does not answer at ${dead.path}: its pods cannot be started or stopped`;
    // The usual engines have their socket in a directory with the name of their unit.
    const unit = /^\/run\/([\w-]+)\/[^/]+$/.exec(dead?.path ?? '')?.[1] ?? 'containerd';
    const remedy = `check on that machine: systemctl status ${unit}; journalctl -u ${unit}`;
    return [{ ...told, severity: 'fault', peers: [name], sentence, remedy }];
  });

/** Only a note, because peers of different clusters may share an engine. */
export const orphanedPodsCheck: Check = ({ peers }) => {
  const known = new Set(peers.map(({ peer }) => peer));
  return peers
    .filter(({ machine }) => machine?.podOwners?.some((owner) => !known.has(owner)))
    .map(({ name }) => ({
      ...told,
      severity: 'note',
      peers: [name],
      sentence: `the container engine of ${name} also runs pods of another peer, such as one that was removed from this machine: this cluster neither shows nor stops them`,
      remedy: `unless that peer still runs, end its pods: skein drain ${name}, and reboot the machine`,
    }));
};
