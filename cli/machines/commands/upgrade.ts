// `skein upgrade`: shows the progress of an upgrade and the next step. `skein upgrade finish`: raises the format level.

import type { RolloutObject } from '../../../actors/index.ts';
import { unlessUnavailable } from '../../storage/volume-reports.ts';
import type { Command } from '../../shell/command.ts';
import { EXIT, isNotFound, refused, wrongUsage } from '../../shell/failure.ts';
import { formatValue, outputFormat } from '../../output/object-output.ts';
import { cellText, formatTable } from '../../output/table.ts';

/** An object of kind Upgrade in skein.dev/v1. */
export interface Upgrade {
  readonly status: {
    /** The format level of the cluster, and the newest level that the responding peer supports. */
    readonly level: number;
    readonly newest: number;
    readonly peers: readonly {
      readonly name: string;
      readonly version?: string;
      /** Absent for a peer whose level is not known yet. */
      readonly level?: number;
      readonly isAlive: boolean;
    }[];
    /** The features that finishing the upgrade enables. */
    readonly brings: readonly string[];
    /** The steps that are still required before the upgrade can be finished. */
    readonly missing?: string;
  };
}

export const UPGRADES_PATH = '/apis/skein.dev/v1/upgrades';
export const ROLLOUTS_PATH = '/apis/skein.dev/v1/upgraderollouts';
export const ROLLOUT_PATH = `${ROLLOUTS_PATH}/current`;

/** A release need not have a new format level, so the versions are compared too. */
function remainingPeersText({ peers }: Upgrade['status']): string | undefined {
  const versions = peers.flatMap(({ version }) => version ?? []);
  const newest = versions.toSorted((a, b) => a.localeCompare(b, 'en', { numeric: true })).at(-1);
  const names = peers.filter(({ version = newest }) => version !== newest).map(({ name }) => name);
  return names.length === 0 ? undefined : `Next: install ${newest} on ${names.sort().join(', ')}.`;
}

function nextStep(status: Upgrade['status']): string {
  const { level, newest, missing } = status;
  if (level >= newest) return remainingPeersText(status) ?? 'Nothing to do.';
  if (missing !== undefined) return `Next: ${missing}.`;
  return 'Next: skein upgrade finish. After that, peers cannot be downgraded.';
}

/** Formats the state of an upgrade for people. */
/** `step` replaces the next step of an upgrade by hand. */
export function upgradeText({ status }: Upgrade, step = `${nextStep(status)}\n`): string {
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
  const gains = brings.map((gain) => `- ${gain}\n`).join('');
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

function explainOldPeer(error: unknown): never {
  if (!isNotFound(error)) throw error;
  throw refused(
    'This peer runs release 0.1.0, which cannot report on upgrades. Upgrade it, or ask a peer that is upgraded. `skein peers` shows their versions.',
  );
}

export const upgradeCommand: Command = {
  name: 'upgrade',
  summary: 'Show which version each peer runs, and the next step of an upgrade',
  usage: '',
  flags: { output: { short: 'o', value: 'FORMAT', help: 'json or yaml' } },
  asksPeer: true,
  run: async ({ args, terminal, session }) => {
    const format = outputFormat(args.text('output'), 'upgrade');
    if (args.positionals.length > 0) {
      throw wrongUsage(
        '`skein upgrade` takes no arguments; `skein upgrade finish` completes an upgrade.',
        'upgrade',
      );
    }
    const { client } = await session();
    const upgrade = await client
      .json<Upgrade>({ path: `${UPGRADES_PATH}/self` })
      .catch(explainOldPeer);
    const isValue = format === 'json' || format === 'yaml';
    if (isValue) {
      terminal.out(formatValue(upgrade, format));
      return EXIT.done;
    }
    const rollout = await unlessUnavailable(client.json<RolloutObject>({ path: ROLLOUT_PATH }));
    const left = rollout === undefined ? '' : rolloutText(rollout);
    const isUnfinished = rollout !== undefined && rollout.status.state !== 'done';
    terminal.out(isUnfinished ? upgradeText(upgrade, left) : upgradeText(upgrade) + left);
    return EXIT.done;
  },
};

export const upgradeFinishCommand: Command = {
  name: 'upgrade finish',
  summary: 'Raise the format level, once all peers run the new version',
  usage: '',
  flags: {},
  asksPeer: true,
  run: async ({ args, terminal, session }) => {
    if (args.positionals.length > 0) {
      throw wrongUsage(
        '`skein upgrade finish` takes no arguments: it applies to the whole cluster.',
        'upgrade finish',
      );
    }
    const { client } = await session();
    const rollout = await unlessUnavailable(client.json<RolloutObject>({ path: ROLLOUT_PATH }));
    // A machine that is trying the release may still roll back.
    if (
      rollout?.status.peers.some(({ state }) => state === 'installing') === true &&
      rollout.status.state === 'running'
    )
      throw refused(`${rolloutText(rollout)}Finish it afterwards.`);
    const { status } = await client
      .json<Upgrade>({
        method: 'POST',
        path: UPGRADES_PATH,
        body: { apiVersion: 'skein.dev/v1', kind: 'Upgrade' },
      })
      .catch(explainOldPeer);
    terminal.out(`The cluster is at format level ${status.level}.\n`);
    const remaining = remainingPeersText(status);
    if (remaining !== undefined) terminal.err(`${remaining}\n`);
    return EXIT.done;
  },
};
