// Formats the state of an upgrade and of its rollout. Pure.

import type { RolloutObject, UpgradeObject } from '../../actors/index.ts';
import { cellText, formatTable } from '../output/table.ts';

/** A release need not have a new format level, so the versions are compared too. */
export function remainingPeersText({ peers }: UpgradeObject['status']): string | undefined {
  const versions = peers.flatMap(({ version }) => version ?? []);
  const newest = versions.toSorted((a, b) => a.localeCompare(b, 'en', { numeric: true })).at(-1);
  const names = peers.filter(({ version = newest }) => version !== newest).map(({ name }) => name);
  return names.length === 0 ? undefined : `Next: install ${newest} on ${names.sort().join(', ')}.`;
}

/** Peers of 0.5.0 list no migrations. */
export const pendingMigrationsOf = ({
  migrations = [],
}: Partial<UpgradeObject['status']>): readonly string[] => migrations;

function nextStep(status: UpgradeObject['status']): string {
  const { level, newest, missing } = status;
  if (level >= newest && pendingMigrationsOf(status).length > 0)
    return 'These migrations are running. `skein upgrade finish` waits for them.';
  if (level >= newest) return remainingPeersText(status) ?? 'Nothing to do.';
  if (missing !== undefined) return `Next: ${missing}.`;
  return 'Next: skein upgrade finish. After that, peers cannot be downgraded.';
}

/** Formats the state of an upgrade for people. `step` replaces the next step of an upgrade by hand. */
export function upgradeText(
  { status }: Pick<UpgradeObject, 'status'>,
  step = `${nextStep(status)}\n`,
): string {
  const { level, newest, peers, brings } = status;
  const rows = [...peers]
    .sort((a, b) => (a.name < b.name ? -1 : 1))
    .map((peer) =>
      [peer.name, peer.isAlive ? 'alive' : 'off', peer.version, peer.level].map(cellText),
    );
  const table = formatTable([['PEER', 'STATE', 'VERSION', 'LEVEL'], ...rows]);
  const levels =
    level >= newest
      ? `The cluster is at format level ${level}.`
      : `The cluster is at format level ${level} and can be raised to ${newest}, which adds:`;
  const gains = [...brings, ...pendingMigrationsOf(status)].map((gain) => `- ${gain}\n`).join('');
  return `${table}\n${levels}\n${gains}${step}`;
}

/** What is left of an upgrade by `skein upgrade apply`; empty if nothing is. */
export function rolloutText({
  spec: { version },
  status: { state, message, peers },
}: RolloutObject): string {
  if (state === 'stopped')
    return `The upgrade to ${version} has stopped. ${message}.\n\`journalctl -u skein\` there has the log of the attempt. Run \`skein upgrade apply\` again once the cause is fixed.\n`;
  if (state === 'queued') return `The upgrade to ${version} has not begun, because ${message}.\n`;
  const named = (wanted: string): readonly string[] =>
    peers.filter((peer) => peer.state === wanted).map(({ name }) => name);
  const lines = [
    ...(state === 'running'
      ? [
          `The upgrade to ${version} is running: ${named('done').length} of ${peers.length} peers are done${message === undefined ? '' : `, and it waits, because ${message}`}.`,
        ]
      : []),
    ...(named('off').length === 0
      ? []
      : [`Off, and upgraded on their return: ${named('off').join(', ')}.`]),
    ...peers
      .filter((peer) => peer.state === 'skipped')
      .map(({ name, why }) => `${name} was left out, because ${why}.`),
  ];
  return lines.map((line) => `${line}\n`).join('');
}
