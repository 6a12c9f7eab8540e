// Checks a machine before a peer is installed: the doctor's findings, and whether the peer's ports are free.

import { createSystemRandom } from '../../../runtime/index.ts';
import { openingsOf, type PortOpening } from '../../objects/routing/firewall-remedies.ts';
import { diagnoseMachine } from '../../node/health/diagnosis.ts';
import { networksInUse } from '../../node/routing/networks/machine-networks.ts';
import { portsOf } from '../../node/routing/pod-network/overlay-links.ts';
import type { CheckResult } from '../../objects/health/finding.ts';
import { chooseRanges } from '../../objects/routing/range-choice.ts';
import { hostLabel, surveyHost, usableListen } from './host-machine.ts';
import { FIRST_NETWORK } from '../../objects/routing/zone-network.ts';
import type { HostOptions } from './host-options.ts';

const surveyBeforeStart = (options: HostOptions): ReturnType<typeof surveyHost> =>
  surveyHost(options.isWitness === true ? undefined : (options.drivers?.join() ?? 'cri'), options);

/**
 * Throws `unavailable` when another program uses one of the peer's ports, and the errors of `chooseRanges` for the
 * address ranges of a new zone.
 */
export async function inspectMachine(options: HostOptions): Promise<readonly CheckResult[]> {
  await usableListen(options.meshListen, '--mesh-listen');
  await usableListen(options.apiListen, '--api-listen');
  const { name = hostLabel(), isWitness, drivers, ranges = {}, join, restore } = options;
  if (join === undefined && restore === undefined) {
    chooseRanges(ranges, await networksInUse(), createSystemRandom());
  }
  const survey = await surveyBeforeStart(options);
  // If no driver was chosen, a peer uses the container engine if one answers.
  const found = survey.sockets.some(({ answers }) => answers) ? ['cri'] : ['process'];
  const engines = isWitness === true ? [] : (drivers ?? found);
  // The peer adds its own rules to iptables when it starts.
  const isOpenedByPeer = ['ufw', 'iptables'].includes(survey.firewall?.kind ?? '');
  return diagnoseMachine(name, {
    ...survey,
    engines: [...engines],
    ...(isOpenedByPeer && { refusesForwarding: false }),
  });
}

export interface OwnPorts {
  readonly openings: readonly PortOpening[];
  /** The ports of the pod network. In iptables, and so in ufw, the peer opens them itself. */
  readonly overlay: readonly PortOpening[];
  /** The program that manages the firewall; undefined if nothing denies by default. */
  readonly kind: string | undefined;
  readonly isClosed: boolean;
}

/** The ports that a peer with these options needs in the machine's firewall. */
export async function surveyOwnPorts(options: HostOptions): Promise<OwnPorts> {
  const { firewall, closedPorts = [] } = await surveyBeforeStart(options);
  const { kind, openPorts = [], meshPort } = firewall ?? {};
  const { wire, probes } = portsOf(FIRST_NETWORK.podPort);
  return {
    openings: openingsOf([...closedPorts, ...openPorts], meshPort),
    overlay: options.isWitness === true ? [] : [{ ports: `${wire}-${probes}`, protocol: 'udp' }],
    kind,
    isClosed: closedPorts.length > 0,
  };
}
