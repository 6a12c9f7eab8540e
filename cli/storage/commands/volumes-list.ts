// `skein volumes`: lists each claim with its machine, size, use, protection and last backup.

import type { VolumeReport } from '../../../actors/index.ts';
import { binaryBytesText } from '../../output/amounts.ts';
import { formatValue, outputFormat } from '../../output/object-output.ts';
import { formatTable } from '../../output/table.ts';
import { namespaceFlag, type Command } from '../../shell/command.ts';
import { agoText } from '../../shell/ages.ts';
import { isForbidden } from '../../shell/failure.ts';
import { readTrash, trashNote } from '../deleted-volumes.ts';
import { type ListedVolume, listVolumes } from '../volume-listing.ts';
import { openTrashContext } from '../volume-flags.ts';
import { expectNoArguments } from '../../shell/argument-checks.ts';

const NAME = 'volumes';

function survivesText({
  status: { protection, oldVolumeOf, newVolumeOf, otherZone },
}: VolumeReport): string {
  if (oldVolumeOf !== undefined) return `- (the old data of ${oldVolumeOf})`;
  if (newVolumeOf !== undefined) return `- (being filled for ${newVolumeOf})`;
  if (protection === undefined) return otherZone === undefined ? '- (no volume yet)' : 'unknown';
  return protection.survives === 'storage'
    ? protection.message
    : `${protection.survives} (${protection.message})`;
}

function rowOf(volume: ListedVolume, nowMs: number): readonly string[] {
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
    (lastBackup === undefined ? 'never' : `${agoText(lastBackup, nowMs)} ago`) +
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
    const format = outputFormat(args.text('output'));
    expectNoArguments(
      args,
      'Give no argument, or a subcommand: `skein volumes move`, `skein volumes import`, `skein volumes export`, `skein volumes trash`, `skein volumes undelete`, `skein volumes purge`.',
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
    const nowMs = opened.client.clock.wallMs();
    const rows = items.map((volume) => [volume.metadata.namespace, ...rowOf(volume, nowMs)]);
    if (rows.length > 0) terminal.out(formatTable([header, ...rows]));
    else terminal.err(`There are no claims${named ? ` in namespace ${named}` : ''}.\n`);
    // Only administrators may see the trash.
    const trash = await readTrash(await openTrashContext({ args, terminal, session })).catch(
      () => ({ copies: [] }),
    );
    return terminal.err(trashNote(trash, named ?? ''));
  },
};
