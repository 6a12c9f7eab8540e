// `skein evacuate ZONE`: moves all replicas of a zone to the other zones, after showing the plan.

import type { Command } from '../../shell/command.ts';
import { EXIT, wrongUsage } from '../../shell/failure.ts';
import { formatValue, outputFormat } from '../../output/object-output.ts';
import { formatTable } from '../../output/table.ts';

const NAME = 'evacuate';
export const EVACUATIONS = '/apis/skein.dev/v1/evacuations';

/** An object of kind Evacuation in skein.dev/v1. */
export interface Evacuation {
  readonly metadata: { readonly name: string };
  readonly spec: { readonly enabled: boolean };
  readonly status: {
    readonly moves: readonly {
      readonly namespace: string;
      readonly name: string;
      readonly copies: number;
      readonly to: Readonly<Record<string, number>>;
      readonly addedPrice?: number;
      readonly isOnlyZone?: boolean;
    }[];
    /** Absent in responses from release 0.2.0. */
    readonly pinned?: readonly {
      readonly namespace: string;
      readonly name: string;
      readonly claims: readonly string[];
    }[];
    /** The workloads that stop if the zone is lost. Absent in responses from release 0.2.0. */
    readonly stops?: readonly {
      readonly kind: string;
      readonly namespace: string;
      readonly name: string;
      readonly why: string;
      readonly remedy: string;
      readonly isMovable?: boolean;
    }[];
    /** The workloads that move with their geo-replicated volumes. Absent in responses from release 0.2.0. */
    readonly volumes?: readonly {
      readonly kind: string;
      readonly namespace: string;
      readonly name: string;
      readonly to: string;
      readonly isAutomatic: boolean;
    }[];
    /** Whether the other zones have a majority of the votes. */
    readonly keepsMajority?: boolean;
    readonly missingMillis: Readonly<Record<string, number>>;
    /** Absent if the request went to a zone other than the evacuated zone. */
    readonly stays?: readonly {
      readonly namespace: string;
      readonly name: string;
      readonly why: string;
      /** The pod's workload is among `stops`. */
      readonly isNamed?: boolean;
    }[];
    readonly staying?: number;
    readonly writes: readonly string[];
  };
}

/** Such as `aws 5, paris 7`. */
export const replicasText = (replicas: Readonly<Record<string, number>>, sign = ''): string =>
  Object.entries(replicas)
    .map(([zone, count]) => `${zone} ${sign}${count}`)
    .join(', ');

export const priceText = (price: number): string => String(Number(price.toPrecision(2)));

function movesText({ moves, pinned = [] }: Evacuation['status']): string {
  if (moves.length === 0)
    return pinned.length > 0 ? '' : 'No replicas of spread Deployments run in this zone.\n';
  const rows = moves.map(({ namespace, name, copies, to, addedPrice = 0 }) => [
    `${namespace}/${name}`,
    String(copies),
    replicasText(to),
    addedPrice === 0 ? '-' : `${addedPrice > 0 ? '+' : ''}${priceText(addedPrice)}`,
  ]);
  return formatTable([['DEPLOYMENT', 'COPIES', 'TO', 'PRICE AN HOUR'], ...rows]);
}

/** The workloads that do not move. */
const pinnedText = ({ metadata, status: { pinned = [], stops = [] } }: Evacuation): string =>
  [
    ...pinned.map(
      ({ namespace, name, claims }) =>
        `${namespace}/${name} stays in ${metadata.name} with the data of its claim ${claims.join(', ')}`,
    ),
    ...stops
      .filter(({ kind, isMovable }) => kind !== 'Deployment' && isMovable !== true)
      .map(({ kind, namespace, name }) => `${kind} ${namespace}/${name} stays in ${metadata.name}`),
  ]
    .map((stays) => `${stays}, and is down while that zone is.\n`)
    .join('');

const volumesText = ({ status: { volumes = [] } }: Evacuation): string =>
  volumes
    .map(
      ({ kind, namespace, name, to }) =>
        `${kind} ${namespace}/${name} moves to ${to} with its data, and pauses for some seconds.\n`,
    )
    .join('');

export function planText(evacuation: Evacuation): string {
  const { metadata, status } = evacuation;
  const { missingMillis, stays, staying = 0, writes } = status;
  const { name: zone } = metadata;
  const lines = Object.entries(missingMillis).map(([other, millis]) => {
    const processors = priceText(millis / 1_000);
    return `${other} lacks capacity: it needs ${processors} more CPUs. Replicas that do not fit there stay in ${zone}.`;
  });
  if (writes.length > 0) {
    const names = writes.join(', ');
    lines.push(
      `Another zone becomes the home zone of these namespaces once it has mirrored them completely: ${names}.`,
    );
  }
  if (stays === undefined) {
    lines.push(`To list the other pods of ${zone}, run this command against one of its peers.`);
  } else if (stays.length > 0) {
    const rows = stays.map(({ namespace, name, why }) => [`${namespace}/${name}`, why]);
    const more = staying > stays.length ? [`and ${staying - stays.length} more pods`] : [];
    lines.push('', formatTable([['STAYS', 'WHY'], ...rows]).trimEnd(), ...more);
  }
  return `${movesText(status)}${volumesText(evacuation)}${pinnedText(evacuation)}${lines.map((line) => `${line}\n`).join('')}`;
}

export const evacuateCommand: Command = {
  name: NAME,
  summary: 'Move all replicas out of a zone; they start elsewhere before they stop',
  usage: 'ZONE',
  flags: {
    plan: { help: 'only show what would move, and what would stay' },
    output: { short: 'o', value: 'FORMAT', help: 'json or yaml' },
  },
  asksPeer: true,
  examples: ['skein evacuate paris --plan', 'skein evacuate paris', 'skein zones open paris'],
  run: async ({ args, terminal, session }) => {
    const format = outputFormat(args.text('output'), NAME);
    const [zone, ...more] = args.positionals;
    if (zone === undefined || more.length > 0) throw wrongUsage('Specify one zone.', NAME);
    const isPlan = args.isSet('plan') === true;
    const { client } = await session();
    const body = { apiVersion: 'skein.dev/v1', kind: 'Evacuation', metadata: { name: zone } };
    const found = isPlan
      ? await client.json<Evacuation>({ path: `${EVACUATIONS}/${encodeURIComponent(zone)}` })
      : await client.json<Evacuation>({ method: 'POST', path: EVACUATIONS, body });
    if (format === 'json' || format === 'yaml') {
      terminal.out(formatValue(found, format));
      return EXIT.done;
    }
    if (isPlan) {
      const next = found.spec.enabled
        ? `${zone} is already being evacuated.`
        : `No replica is stopped before its replacement is ready. To start: skein evacuate ${zone}`;
      terminal.out(`${planText(found)}${next}\n`);
    } else {
      terminal.out(`Evacuating ${zone}: each replica stops when its replacement is ready.\n`);
      terminal.out(volumesText(found) + pinnedText(found));
      const { staying = 0 } = found.status;
      if (staying > 0)
        terminal.out(`Pods that stay: ${staying}. \`skein evacuate ${zone} --plan\` shows why.\n`);
      terminal.err(`To move the replicas back: skein zones open ${zone}\n`);
    }
    return EXIT.done;
  },
};
