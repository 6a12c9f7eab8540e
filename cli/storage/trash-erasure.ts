// Erases deleted volumes from the trash: the chosen ones at once, or all that exceed a new retention period.

import { refused } from '../shell/failure.ts';
import {
  type Copy,
  type Trash,
  type TrashContext,
  type ZoneResults,
  askZones,
  copiesIn,
  copyLine,
  copyWithId,
  isCopyOf,
  readTrash,
  unknownText,
  zoneOfCopy,
} from './deleted-volumes.ts';
import type { TrashSettings } from '../../actors/index.ts';

const ERASE_TIMEOUT_MS = 600_000;

/** Throws unless the user agrees that these copies are erased. */
type ConfirmErasure = (copies: readonly Copy[]) => Promise<void>;

export type PurgeSelection =
  | { readonly type: 'copy'; readonly id: string }
  | { readonly type: 'claims'; readonly namespace: string; readonly claims: readonly string[] }
  /** Of all namespaces for undefined. */
  | { readonly type: 'all'; readonly namespace: string | undefined };

export interface PurgeOptions {
  readonly selection: PurgeSelection;
  readonly confirm: ConfirmErasure;
  /** Called for a copy that was not erased. The others are still erased, unless it throws. */
  readonly onFailure: (error: unknown) => void;
}

function selectCopies(trash: Trash, selection: PurgeSelection): readonly Copy[] {
  if (selection.type === 'copy') return [copyWithId(trash, selection.id)];
  if (selection.type === 'all') return copiesIn(trash, selection.namespace);
  const { namespace, claims } = selection;
  return [...new Set(claims)].flatMap((claim) => {
    const copies = trash.copies.filter((copy) => isCopyOf(copy, namespace, claim));
    if (copies.length > 0) return copies;
    throw refused(
      `The trash has no known copy of claim ${namespace}/${claim}, so nothing was erased. \`skein volumes trash\` lists what it has.`,
    );
  });
}

async function eraseCopy(trash: Trash, copy: Copy): Promise<void> {
  const { hasData, undeletingAs = '' } = copy.status;
  const [namespace, name] = undeletingAs.split('/');
  if (!hasData)
    throw refused(
      `Copy ${copy.status.id} was not erased: its data has gone back to claim ${undeletingAs}. Finish that with \`skein volumes undelete ${name} -n ${namespace}\`, and then delete the claim.`,
    );
  const { client } = zoneOfCopy(trash, copy);
  await client.api.deletedVolumes.delete(copy.metadata.name, { timeoutMs: ERASE_TIMEOUT_MS });
}

/** Prints each copy that it has erased. Throws at the end if the selection may include unknown copies. */
export async function purgeVolumes(
  context: TrashContext,
  { selection, confirm, onFailure }: PurgeOptions,
): Promise<void> {
  const { terminal } = context;
  const trash = await readTrash(context);
  terminal.err(unknownText(trash));
  const copies = selectCopies(trash, selection);
  if (copies.length === 0) terminal.err('No deleted volumes were found.\n');
  else await confirm(copies);
  for (const copy of copies) {
    try {
      await eraseCopy(trash, copy);
      terminal.out(`erased ${copyLine(copy)}`);
    } catch (error) {
      onFailure(error);
    }
  }
  if (trash.unknown.length > 0 && selection.type !== 'copy')
    throw refused('Other copies may remain. Repeat this command when all machines respond.');
}

/** The machines then erase the copies that are older. */
export async function setRetention(
  context: TrashContext,
  keepSeconds: number,
  confirm: ConfirmErasure,
): Promise<ZoneResults<TrashSettings>> {
  const expiring = (await readTrash(context)).copies.filter(
    ({ status, listedMs }) =>
      status.hasData && listedMs - Date.parse(status.deletedAt) >= keepSeconds * 1_000,
  );
  if (expiring.length > 0) await confirm(expiring);
  return askZones(context, (client) => client.api.trashSettings.create({ spec: { keepSeconds } }));
}
