// The clients of a round: each calls one peer after another, one request at a time, and records the responses.

import { setTimeout as delay } from 'node:timers/promises';
import type { SeededRandom } from '../../runtime/index.ts';
import { createRecorder, type Invocation, type Recorder } from '../linearizability/history.ts';
import type { Keyed } from '../linearizability/model.ts';
import type { RegisterInput, RegisterOutput } from '../linearizability/register-model.ts';
import type { Door, Outcome, Stored } from './door.ts';

const clientCount = 9;
export const registers = ['register-1', 'register-2', 'register-3'] as const;
export const counter = 'counter';
/** Between two requests of one client; after one that failed, longer. */
const pace = { leastMs: 2, spreadMs: 20, afterFailureMs: 100 } as const;

export type Fate = 'done' | 'refused' | 'unknown';
export type Counts = Readonly<Record<Fate | 'conflict' | 'reads' | 'readsRefused', number>>;

export interface Seen {
  /** The outcome of each create, by the name of the text, which is also its value. */
  readonly created: ReadonlyMap<string, Fate>;
  readonly increments: Readonly<Record<'done' | 'unknown', number>>;
  readonly history: Recorder<Keyed<RegisterInput>, RegisterOutput>;
  readonly counts: Counts;
  /** Responses that no client may ever get. */
  readonly wrongs: readonly string[];
}

interface Notes {
  readonly created: Map<string, Fate>;
  readonly increments: { done: number; unknown: number };
  readonly history: Recorder<Keyed<RegisterInput>, RegisterOutput>;
  readonly counts: Record<keyof Counts, number>;
  readonly wrongs: string[];
}

/** One client at work. */
interface Client {
  readonly name: string;
  readonly doors: readonly Door[];
  readonly space: string;
  readonly chance: SeededRandom;
  readonly notes: Notes;
  /** What it last saw in each register. */
  readonly known: Map<string, Stored>;
  asked: number;
}

/** Makes the counter and the registers, then works until it is told to stop. */
export async function startClients(
  doors: readonly Door[],
  space: string,
  random: SeededRandom,
): Promise<{ readonly stop: () => Promise<Seen> }> {
  const notes: Notes = {
    created: new Map(),
    increments: { done: 0, unknown: 0 },
    history: createRecorder(),
    counts: { done: 0, refused: 0, unknown: 0, conflict: 0, reads: 0, readsRefused: 0 },
    wrongs: [],
  };
  await doors[0]!.mustCreate(space, counter, '0');
  for (const key of registers) {
    const first = notes.history.invoke('first', { type: 'write', key, value: 'first' });
    await doors[0]!.mustCreate(space, key, 'first');
    first.returns({ type: 'written' });
  }
  let isOver = false;
  const work = async (number: number): Promise<void> => {
    const name = `client-${number}`;
    const chance = random.fork(name);
    const client: Client = { name, doors, space, chance, notes, known: new Map(), asked: 0 };
    // oxlint-disable-next-line no-unmodified-loop-condition -- `stop` sets it while clients wait
    while (!isOver) {
      const isWell = await askOnce(client);
      const pauseMs = pace.leastMs + chance.integer(pace.spreadMs);
      await delay(isWell ? pauseMs : pauseMs + pace.afterFailureMs);
    }
  };
  const working = Promise.all(Array.from({ length: clientCount }, (_, number) => work(number)));
  return {
    stop: async () => {
      isOver = true;
      await working;
      return notes;
    },
  };
}

/** Whether it went well. */
function askOnce(client: Client): Promise<boolean> {
  const { chance, doors } = client;
  const door = doors[chance.integer(doors.length)]!;
  const fresh = `${client.name}-${client.asked++}`;
  const key = registers[chance.integer(registers.length)]!;
  const dice = chance.float();
  if (dice < 0.35) return create(client, door, fresh);
  if (dice < 0.5) return increment(client, door);
  if (dice < 0.7) return readRegister(client, door, key);
  if (dice < 0.8) return writeRegister(client, door, key, fresh);
  return swapRegister(client, door, key, fresh);
}

function count({ notes }: Client, outcome: Outcome): void {
  notes.counts[outcome.type] += 1;
}

async function create(client: Client, door: Door, name: string): Promise<boolean> {
  const { notes, space } = client;
  // The outcome is unknown until the response arrives.
  notes.created.set(name, 'unknown');
  const outcome = await door.create(space, name, name);
  count(client, outcome);
  if (outcome.type === 'conflict') {
    notes.wrongs.push(`the new name ${name} was called taken: ${outcome.why}`);
  } else {
    notes.created.set(name, outcome.type);
  }
  return outcome.type === 'done';
}

async function increment(client: Client, door: Door): Promise<boolean> {
  const { notes, space } = client;
  const found = await door.read(space, counter);
  if (found === undefined) return false;
  const next = String(Number(found.value) + 1);
  const outcome = await door.write(space, counter, next, found.version);
  count(client, outcome);
  if (outcome.type === 'done' || outcome.type === 'unknown') notes.increments[outcome.type] += 1;
  return outcome.type === 'done' || outcome.type === 'conflict';
}

async function readRegister(client: Client, door: Door, key: string): Promise<boolean> {
  const { notes, space, name } = client;
  const invocation = notes.history.invoke(name, { type: 'read', key });
  const found = await door.read(space, key);
  if (found === undefined) {
    notes.counts.readsRefused += 1;
    invocation.fails();
    return false;
  }
  notes.counts.reads += 1;
  client.known.set(key, found);
  invocation.returns({ type: 'value', value: found.value });
  return true;
}

async function writeRegister(
  client: Client,
  door: Door,
  key: string,
  value: string,
): Promise<boolean> {
  const { notes, space, name } = client;
  const invocation = notes.history.invoke(name, { type: 'write', key, value });
  const outcome = await door.write(space, key, value);
  count(client, outcome);
  if (outcome.type === 'done') client.known.set(key, outcome.stored);
  settle(invocation, outcome, { type: 'written' });
  return outcome.type === 'done';
}

/**
 * Compare-and-swap from the value that this client last saw. Values are written once, so a version identifies its
 * value.
 */
async function swapRegister(client: Client, door: Door, key: string, to: string): Promise<boolean> {
  const { notes, space, name, known } = client;
  const from = known.get(key);
  if (from === undefined) return readRegister(client, door, key);
  const invocation = notes.history.invoke(name, { type: 'cas', key, from: from.value, to });
  const outcome = await door.write(space, key, to, from.version);
  count(client, outcome);
  if (outcome.type === 'conflict') {
    // The register must be read again before the next attempt.
    known.delete(key);
    invocation.returns({ type: 'compared', isSwapped: false });
    return true;
  }
  if (outcome.type === 'done') known.set(key, outcome.stored);
  settle(invocation, outcome, { type: 'compared', isSwapped: true });
  return outcome.type === 'done';
}

/** An unconditional write that lost every attempt to other writers had no effect. */
function settle(
  invocation: Invocation<RegisterOutput>,
  { type }: Outcome,
  output: RegisterOutput,
): void {
  if (type === 'done') invocation.returns(output);
  else if (type !== 'unknown') invocation.fails();
}
