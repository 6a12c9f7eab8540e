// `skein zones grow`: declares which machines an autoscaler adds to the zone, or shows that.

import {
  quantityMillis,
  quantityUnits,
  type Growth,
  type GrowthSettings,
} from '../../../actors/index.ts';
import type { Command } from '../../shell/command.ts';
import { parseSeconds } from '../../shell/durations.ts';
import { wrongUsage } from '../../shell/failure.ts';
import type { Arguments } from '../../shell/flags.ts';
import { priceOf } from '../../shell/joining-flags.ts';
import { ZONE_SETTINGS } from '../../client/api/collection.ts';
import { expectNoArguments } from '../../shell/argument-checks.ts';

const DEFAULT_WAIT_SECONDS = 600;
const OFF: Growth = {
  machines: 0,
  price: 0,
  cpuMillis: 0,
  memoryBytes: 0,
  waitSeconds: DEFAULT_WAIT_SECONDS,
};

/** Catches a wrong unit, such as 512m for memory. */
const within = (value: number | undefined, least: number, most: number): number | undefined =>
  value !== undefined && value >= least && value <= most ? value : undefined;

/** A flag that is not given keeps its value. */
function changed(before: Partial<Growth>, args: Arguments): Growth {
  const machines = args.count('machines') ?? before.machines;
  if (machines === 0) return OFF;
  const kept = before.machines === 0 ? {} : before;
  const amount = (
    flag: string,
    old: number | undefined,
    parse: (text: string) => number | undefined,
  ): number => {
    const text = args.text(flag);
    const value = text === undefined ? old : parse(text) || undefined;
    if (value !== undefined) return value;
    const problem =
      text === undefined
        ? 'is missing'
        : `${JSON.stringify(text)} is out of range, or has an unknown unit`;
    throw wrongUsage(`--${flag} ${problem}. For example: ${zonesGrowCommand.examples![0]}`);
  };
  return {
    machines: amount('machines', machines, Number),
    price: amount('price', kept.price, () => Number(priceOf(args))),
    cpuMillis: amount('cpu', kept.cpuMillis, (text) => within(quantityMillis(text), 10, 4_096_000)),
    memoryBytes: amount('memory', kept.memoryBytes, (text) =>
      within(quantityUnits(text), 2 ** 24, 2 ** 46),
    ),
    waitSeconds: amount('wait', kept.waitSeconds ?? DEFAULT_WAIT_SECONDS, parseSeconds),
  };
}

function growthText({ spec, status }: GrowthSettings): string {
  const { machines, price, cpuMillis, memoryBytes, waitSeconds } = { ...OFF, ...spec };
  if (machines === 0) return 'The zone does not grow.\n';
  const size = `${cpuMillis / 1_000} CPU and ${Math.round(memoryBytes / 2 ** 20)} MiB`;
  return `The zone has ${status.machines} of up to ${machines} ephemeral machines, each with ${size} for ${price} an hour. Replicas wait ${waitSeconds} s for one.\n`;
}

export const zonesGrowCommand: Command = {
  name: 'zones grow',
  summary: 'Declare that an autoscaler adds machines to the zone, and at what price',
  usage: '',
  flags: {
    machines: { value: 'N', help: 'the most machines that it adds; 0 for none' },
    price: { value: 'AMOUNT', help: 'the hourly price of one' },
    cpu: { value: 'CORES', help: 'the CPU that pods can request of one' },
    memory: { value: 'SIZE', help: 'the memory that pods can request of one' },
    wait: { value: 'TIME', help: 'how long replicas wait for one (default: 10m)' },
  },
  asksPeer: true,
  examples: [
    'skein zones grow --machines 10 --price 0.02 --cpu 2 --memory 3Gi',
    'skein zones grow --machines 0',
  ],
  run: async ({ args, terminal, session }) => {
    expectNoArguments(args, 'Name the zone with --zone.');
    const { client } = await session();
    const before = await client.api.growthSettings.get(ZONE_SETTINGS);
    if (Object.keys(zonesGrowCommand.flags).every((flag) => args.text(flag) === undefined))
      return terminal.out(growthText(before));
    terminal.out(
      growthText(await client.api.growthSettings.create({ spec: changed(before.spec, args) })),
    );
  },
};
