// `skein volumes`: lists each claim with its machine, size, use, protection and last backup.

import type { VolumeReport } from '../../../actors/index.ts';
import type { Session } from '../../client/session.ts';
import { CLAIM_USAGE_PATH, claimUsage, type InstantAnswer } from '../../dashboard/disks.ts';
import { binaryBytesText } from '../../output/amounts.ts';
import { formatValue, outputFormat } from '../../output/object-output.ts';
import { formatTable } from '../../output/table.ts';
import { namespaceFlag, type Command } from '../../shell/command.ts';
import { agoText } from '../../shell/durations.ts';
import { isForbidden, wrongUsage } from '../../shell/failure.ts';
import { readTrash, trashNote } from '../deleted-volumes.ts';
import { volumeReports } from '../volume-reports.ts';
import type { Client } from '../../client/client.ts';

const NAME = 'volumes';

interface ListedVolume extends VolumeReport {
  readonly status: VolumeReport['status'] & { readonly usedBytes: number | undefined };
}

const idOf = ({ metadata }: VolumeReport): string => `${metadata.namespace}/${metadata.name}`;

async function listIn(client: Client, namespace: string): Promise<readonly ListedVolume[]> {
  const [reports, usage] = await Promise.all([
    volumeReports(client, namespace),
    client.json<InstantAnswer>({ path: CLAIM_USAGE_PATH, isQuiet: true }).catch(() => undefined),
  ]);
  const used = claimUsage(usage);
  return reports.map((one) => ({
    ...one,
    status: { ...one.status, usedBytes: used.get(idOf(one)) },
  }));
}

/** Only the zone that has a claim's data knows its machine, use and backups. */
async function listVolumes(
  { client, inZone }: Session,
  namespace: string,
): Promise<readonly ListedVolume[]> {
  const own = await listIn(client, namespace);
  const places = new Set(
    own.flatMap(({ metadata, status }) =>
      status.otherZone === undefined ? [] : `${status.otherZone}/${metadata.namespace}`,
    ),
  );
  const listed = new Map(own.map((one) => [idOf(one), one]));
  for (const place of places) {
    const [otherZone = '', shared = ''] = place.split('/');
    const there = await inZone(otherZone)
      .then((other) => listIn(other, shared))
      .catch(() => []);
    for (const one of there.filter(({ status }) => status.otherZone === undefined)) {
      if (listed.get(idOf(one))?.status.otherZone !== undefined || !listed.has(idOf(one)))
        listed.set(idOf(one), { ...one, status: { ...one.status, otherZone } });
    }
  }
  return [...listed].toSorted(([a], [b]) => (a < b ? -1 : 1)).map(([, one]) => one);
}

function survivesText({
  status: { protection, oldVolumeOf, newVolumeOf, otherZone },
}: VolumeReport): string {
  if (oldVolumeOf !== undefined) return `- (left by a move of ${oldVolumeOf})`;
  if (newVolumeOf !== undefined) return `- (being filled for ${newVolumeOf})`;
  if (protection === undefined) return otherZone === undefined ? '- (no volume yet)' : 'unknown';
  return protection.survives === 'storage'
    ? protection.message
    : `${protection.survives} (${protection.message})`;
}

function rowOf(volume: ListedVolume): readonly string[] {
  const {
    storageClassName,
    machines,
    otherZone,
    movingTo,
    size = '-',
    usedBytes,
    lastBackup,
    backupGap,
  } = volume.status;
  const where = [otherZone, machines.join(',')].filter(Boolean).join('/') || '-';
  return [
    volume.metadata.name,
    storageClassName || '-',
    movingTo === undefined ? where : `${where} -> ${movingTo}`,
    size,
    usedBytes === undefined ? '-' : binaryBytesText(usedBytes),
    survivesText(volume),
    (lastBackup === undefined ? 'never' : `${agoText(lastBackup, Date.now())} ago`) +
      (backupGap === undefined ? '' : ` (latest: ${backupGap === 'torn' ? 'torn' : 'no data'})`),
  ];
}

export const volumesCommand: Command = {
  name: NAME,
  summary: 'List claims with their machine, size, use, protection and last backup',
  usage: '',
  flags: {
    namespace: {
      ...namespaceFlag['namespace']!,
      help: 'only this namespace (default: all that you may see)',
    },
    'all-namespaces': { short: 'A', help: 'all namespaces' },
    output: { short: 'o', value: 'FORMAT', help: 'json or yaml' },
  },
  asksPeer: true,
  examples: ['skein volumes', 'skein volumes -n shop'],
  run: async ({ args, terminal, session }) => {
    const format = outputFormat(args.text('output'), NAME);
    if (args.positionals.length > 0)
      throw wrongUsage(
        'Give no argument, or a subcommand: `skein volumes move`, `skein volumes import`, `skein volumes export`, `skein volumes trash`, `skein volumes undelete`, `skein volumes purge`.',
        NAME,
      );
    const opened = await session();
    const named = args.isSet('all-namespaces') === true ? '' : args.text('namespace');
    const items = await listVolumes(opened, named ?? '').catch((error: unknown) =>
      named === undefined && isForbidden(error)
        ? listVolumes(opened, opened.namespace)
        : Promise.reject(error as Error),
    );
    if (format === 'json' || format === 'yaml')
      return terminal.out(
        formatValue({ kind: 'VolumeReportList', apiVersion: 'skein.dev/v1', items }, format),
      );
    const header = ['NAMESPACE', 'NAME', 'CLASS', 'MACHINE', 'SIZE', 'USED', 'SURVIVES', 'BACKUP'];
    const rows = items.map((one) => [one.metadata.namespace, ...rowOf(one)]);
    if (rows.length > 0) terminal.out(formatTable([header, ...rows]));
    else terminal.err(`There are no claims${named ? ` in namespace ${named}` : ''}.\n`);
    // Only administrators may see the trash, and peers of earlier releases have none.
    const trash = await readTrash({ args, session }).catch(() => ({ copies: [] }));
    return terminal.err(trashNote(trash, named ?? ''));
  },
};
