// `skein zones`: lists the zones as the queried peer sees them, and advises how to make them more fault-tolerant.

import type { Command } from '../../shell/command.ts';
import { ageText } from '../../output/outline.ts';
import { EXIT } from '../../shell/failure.ts';
import { outputFormat, formatSkeinObjects } from '../../output/object-output.ts';
import { cellText, formatTable } from '../../output/table.ts';
import type { ZoneObject } from '../../../actors/index.ts';
import { expectNoArguments } from '../../shell/argument-checks.ts';

const HEADER = 'ZONE STATE PEERS FREE-CPU PRICE VOTE HOME-OF ROUND-TRIP'.split(' ');

function stateText({ status }: ZoneObject, nowMs: number): string | undefined {
  if (status.silentSince !== undefined) return `silent ${ageText(status.silentSince, nowMs)}`;
  return status.writable === false ? `${status.state}, no quorum` : status.state;
}

const cpuText = (millis: number | undefined): string | undefined =>
  millis === undefined ? undefined : String(Number((millis / 1_000).toPrecision(2)));

const row = (zone: ZoneObject, nowMs: number): readonly string[] => {
  const { status, spec, metadata } = zone;
  return [
    metadata.name,
    stateText(zone, nowMs),
    status.peers,
    cpuText(status.freeCpuMillis),
    status.price ?? '-',
    spec.witness === true ? 'witness' : status.votes ? 'yes' : '-',
    status.homeOf.join(',') || '-',
    status.roundTripMs === undefined ? '-' : `${status.roundTripMs} ms`,
  ].map(cellText);
};

export function zonesTable(zones: readonly ZoneObject[], nowMs = Date.now()): string {
  const spends = zones.some(({ status }) => status.spending !== undefined);
  const rows = zones.map((zone) => [
    ...row(zone, nowMs),
    ...(spends ? [String(zone.status.spending ?? '-')] : []),
  ]);
  return formatTable([[...HEADER, ...(spends ? ['SPENDING/H'] : [])], ...rows]);
}

/** Advice on how the zones can reach the next level of fault tolerance. */
export function zonesAdvice(zones: readonly ZoneObject[]): string {
  const voters = zones.filter(({ status }) => status.votes).length;
  if (zones.some(({ status }) => status.ownZoneRemoved === true)) {
    return 'The other zones no longer accept this zone: it was removed from the federation, or they were reinstalled. skein doctor says how to join again or continue alone.\n';
  }
  const refusals = zones.flatMap(({ status }) => status.refusal ?? []);
  if (refusals.length > 0)
    return refusals.map(({ title, remedy }) => `The ${title}: ${remedy}.\n`).join('');
  if (zones.length === 1) {
    return 'One zone. To federate another: run skein machines add --zone NAME USER@HOST; or skein token create --new-zone NAME here, then skein join ADDRESS --token TOKEN there\n';
  }
  const lost = zones.find(
    ({ spec, status }) => status.state === 'silent' && spec.addresses.length === 0,
  );
  if (lost !== undefined) {
    return `No address of zone ${lost.metadata.name} is known. If it is running, create a new token with skein token create --new-zone NAME, and in the zone that joined run skein zones join ADDRESS --token TOKEN\n`;
  }
  if (zones.length === 2) {
    return 'Two zones: if one is lost, the other takes over its spread replicas. For home zones to fail over too, add a witness: skein token create --new-zone NAME --witness\n';
  }
  return voters < 3 ? 'Home zones fail over automatically once three zones vote.\n' : '';
}

export const zonesCommand: Command = {
  name: 'zones',
  summary: 'Show all zones: state, free capacity, price, votes',
  usage: '',
  flags: { output: { short: 'o', value: 'FORMAT', help: 'json, yaml or name' } },
  asksPeer: true,
  run: async ({ args, terminal, session }) => {
    expectNoArguments(
      args,
      '`skein zones` takes no arguments; `skein get zone NAME` shows one zone.',
    );
    const format = outputFormat(args.text('output'));
    const { client } = await session();
    const items = await client.api.zones.list();
    if (format !== 'table' && format !== 'wide') {
      terminal.out(formatSkeinObjects('zone', items, format));
      return EXIT.done;
    }
    terminal.out(zonesTable(items, client.clock.wallMs()));
    terminal.err(zonesAdvice(items));
    return EXIT.done;
  },
};
