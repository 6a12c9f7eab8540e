// Removes a zone from the federation, and deals with the data that only it has.

import { prepareLoginsForRemoval } from '../access/zone-logins.ts';
import type { OperationContext, Session } from '../client/session.ts';
import type { Terminal } from '../shell/terminal.ts';
import { handOverImages } from '../images/image-handover.ts';
import { refused, unlessUnavailable } from '../shell/failure.ts';
import { warningLine } from '../shell/warnings.ts';

/** The namespaces whose primary zone it is. Releases without geo-replicated volumes have none. */
async function namespacesWrittenIn({ client }: OperationContext, zone: string): Promise<string[]> {
  const moves = (await unlessUnavailable(client.api.moves.list())) ?? [];
  return moves.filter(({ status }) => status.primary === zone).map(({ metadata }) => metadata.name);
}

async function isResponding({ client }: OperationContext, zone: string): Promise<boolean> {
  const zones = await client.api.zones.list();
  return zones.some(
    ({ metadata, status }) => metadata.name === zone && status.silentSince === undefined,
  );
}

/** A primary zone that responds can still hand its volumes over without a loss, so only `leavesData` removes it. */
export async function removeZone(
  session: Session,
  terminal: Terminal,
  zone: string,
  leavesData: boolean,
): Promise<void> {
  const { client } = session;
  const context = { client, terminal };
  const namespaces = await namespacesWrittenIn(context, zone);
  const listed = namespaces.join(', ');
  if (namespaces.length > 0 && !leavesData && (await isResponding(context, zone)))
    throw refused(
      `Zone ${zone} is the primary zone of ${listed}. Run \`skein evacuate ${zone}\`, and try again when \`skein move NAMESPACE\` shows another primary zone. To remove it with its data, add --leave-data.`,
    );
  await handOverImages(context, { zone }, leavesData);
  await prepareLoginsForRemoval(session, terminal, zone);
  const { zones } = (await client.api.zoneChanges.create({ spec: { remove: zone } })).status;
  terminal.out(`${zone} removed, zones now: ${zones.join(', ')}\n`);
  await session.updateLogin(zone);
  terminal.err('If the zone returns, its pods keep running, and it needs a new token to rejoin.\n');
  if (namespaces.length > 0)
    terminal.err(
      warningLine(
        'interruption',
        `${zone} was the primary zone of ${listed}. Pods with geo-replicated volumes run in no other zone until you fail over:\n  skein zones lost ${zone}`,
      ),
    );
}
