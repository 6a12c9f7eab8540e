// `skein wait KIND/NAME --for …`: waits until objects reach a state.

import type { Command, Invocation } from '../../shell/command.ts';
import { eachOf, namespaceFlag, selectorFlag } from '../../shell/command.ts';
import { parseWaitMs } from '../../shell/durations.ts';
import { refused, wrongUsage, unlessMissing } from '../../shell/failure.ts';
import { evaluatePath, valueText } from '../../output/json-path/evaluation.ts';
import { parseLoosePath } from '../../output/json-path/template.ts';
import { objectsOf, type Asked } from '../object-selection.ts';
import type { Found } from '../../output/object-output.ts';
import { OUTPUT_HELP, objectPrinter, readingPath } from '../../output/object-printer.ts';
import { fullName } from '../../client/resources.ts';
import { waitUntil, type ApiObject } from '../../client/watch.ts';
import { portsOf } from '../../client/command-ports.ts';
import { askedObjects } from '../selection-flags.ts';
import { fileFlags } from '../apply/file-flags.ts';

const NAME = 'wait';
/** The timeout that a negative --timeout stands for. */
const WEEK_MS = 7 * 24 * 3_600_000;

/** The state to wait for. */
interface Goal {
  readonly type: 'state' | 'create' | 'delete';
  readonly isReached: (object: ApiObject) => boolean;
}

/** Parses `Ready` and `Ready=false`. A condition for an older generation of the object does not count. */
function conditionGoal(text: string): Goal {
  const [type = '', wanted = 'true'] = text.split('=').map((part) => part.toLowerCase());
  const isReached = ({ metadata, status }: ApiObject): boolean =>
    (status?.conditions ?? []).some(
      (one) =>
        one.type.toLowerCase() === type &&
        one.status.toLowerCase() === wanted &&
        (one.observedGeneration ?? Infinity) >= (metadata?.generation ?? 0),
    );
  return { type: 'state', isReached };
}

/** Parses `{.status.phase}=Running`. Without a value, any value is enough. */
function pathGoal(text: string): Goal {
  const [, path = '', wanted] = /^(\{.*\}|[^={]+)(?:=(.*))?$/s.exec(text) ?? [];
  if (path === '' || wanted === '') {
    throw wrongUsage(`--for jsonpath=${text} is not jsonpath='{.status.phase}'=Running.`);
  }
  const steps = readingPath(`--for jsonpath=${text}`, () => parseLoosePath(path));
  const isReached = (object: ApiObject): boolean => {
    const values = evaluatePath(steps, object);
    if (wanted === undefined) return values.length > 0;
    if (values.length > 1)
      throw refused(`${path} matches ${values.length} values; it must match one.`);
    return values.length === 1 && valueText(values[0]) === wanted;
  };
  return { type: 'state', isReached };
}

function goalOf(text: string | undefined): Goal {
  const [, kind = text ?? '', value = ''] = /^([a-z]+)=(.*)$/s.exec(text ?? '') ?? [];
  if (kind === 'condition' && value !== '') return conditionGoal(value);
  if (kind === 'jsonpath' && value !== '') return pathGoal(value);
  if (kind === 'create' && value === '') return { type: 'create', isReached: () => true };
  if (kind === 'delete' && value === '') return { type: 'delete', isReached: () => false };
  const known = `condition=NAME, jsonpath='{PATH}'=VALUE, create or delete`;
  if (text === undefined) throw wrongUsage(`Specify what to wait for: --for ${known}.`);
  throw wrongUsage(`--for ${text} is invalid: use ${known}.`);
}

function timeoutMsOf({ args }: Invocation): number {
  const text = args.text('timeout') ?? '30s';
  const timeoutMs = parseWaitMs(text);
  if (timeoutMs === undefined) {
    throw wrongUsage(`--timeout ${JSON.stringify(text)} is not a time such as 30s or 5m.`);
  }
  return timeoutMs < 0 ? WEEK_MS : timeoutMs;
}

/** The present object. Undefined if it does not exist. */
async function readNow(invocation: Invocation, asked: Asked): Promise<ApiObject | undefined> {
  const { client } = await invocation.session();
  return (await unlessMissing(objectsOf(client, asked)))?.[0]?.object;
}

/** Resolves with the object at the time when it reached the goal. Undefined if there was nothing to wait for. */
async function reach(
  invocation: Invocation,
  asked: Asked,
  goal: Goal,
  untilMs: number,
): Promise<Found | undefined> {
  const { resource, name } = asked;
  const first = await readNow(invocation, asked);
  if (first === undefined && goal.type === 'delete') return undefined;
  let last = first;
  if (first === undefined && goal.type === 'state') {
    throw refused(
      `${fullName(resource, name)} not found: use --for create to wait until it exists.`,
    );
  }
  const isDone = (object: ApiObject | undefined): boolean => {
    // A new object with the same name does not count as the awaited object.
    const isGone = object === undefined || object.metadata?.uid !== first?.metadata?.uid;
    if (goal.type === 'delete') return isGone;
    if (object === undefined && goal.type === 'state') {
      throw refused(`${fullName(resource, name)} was deleted.`);
    }
    last = object ?? last;
    return object !== undefined && goal.isReached(object);
  };
  const found = (): Found => ({ resource, object: { metadata: { name }, ...last } });
  if (isDone(first)) return found();
  const timeoutMs = untilMs - portsOf(invocation.terminal).clock.monotonicMs();
  const what = `${fullName(resource, name)}: ${invocation.args.text('for')}`;
  if (timeoutMs <= 0) throw refused(`Timed out waiting for ${what}.`);
  const { client } = await invocation.session();
  const wait = {
    ...asked,
    timeoutMs: Math.ceil(timeoutMs),
    interrupted: invocation.terminal.interrupted,
  };
  await waitUntil(client, wait, isDone, what);
  return found();
}

/** The objects by name. Throws a usage error if a kind is given without any selection. */
async function namedObjects(invocation: Invocation): Promise<readonly Asked[]> {
  const { args, session } = invocation;
  const selection = {
    labelSelector: args.text('selector'),
    fieldSelector: args.text('field-selector'),
  };
  const isChosen = Object.values(selection).some(Boolean) || args.isSet('all') === true;
  const { client } = await session();
  const named: Asked[] = [];
  for (const asked of await askedObjects(invocation)) {
    if (asked.name !== '') named.push(asked);
    else if (!isChosen) {
      const { plural } = asked.resource;
      throw wrongUsage(`Specify ${plural} by name, with -l SELECTOR, or with --all.`);
    } else {
      for (const { object } of await objectsOf(client, asked, selection)) {
        const { name = '', namespace = '' } = object.metadata ?? {};
        named.push({ ...asked, name, namespace });
      }
    }
  }
  return named;
}

export const waitCommand: Command = {
  name: NAME,
  summary: 'Wait until objects have a condition, a value, or are gone',
  usage: 'KIND/NAME… --for WHAT | KIND --all --for WHAT',
  flags: {
    for: {
      value: 'WHAT',
      help: "condition=NAME, jsonpath='{PATH}'=VALUE, create or delete",
    },
    timeout: {
      value: 'TIME',
      help: 'for all objects together (default: 30s; 0 checks once, -1s is a week)',
    },
    all: { help: 'all objects of the kind in the namespace' },
    'all-namespaces': { short: 'A', help: 'of all namespaces' },
    ...selectorFlag,
    'field-selector': { value: 'SELECTOR', help: 'only objects with these fields' },
    ...fileFlags,
    output: { short: 'o', value: 'FORMAT', help: OUTPUT_HELP },
    ...namespaceFlag,
  },
  asksPeer: true,
  examples: [
    'skein wait deploy/hello --for condition=Available --timeout 2m',
    "skein wait pod/web-0 --for jsonpath='{.status.phase}'=Running",
    'skein wait pods -l app=old --for delete',
  ],
  run: async (invocation) => {
    const { args, terminal } = invocation;
    const goal = goalOf(args.text('for'));
    const timeoutMs = timeoutMsOf(invocation);
    const format = args.text('output') ?? '';
    const options = { command: NAME, directory: terminal.directory };
    const printer = format === '' ? undefined : objectPrinter(format, options);
    const all = await namedObjects(invocation);
    if (all.length === 0 && goal.type !== 'delete') throw refused('No matching resources found.');
    const untilMs = portsOf(terminal).clock.monotonicMs() + timeoutMs;
    await eachOf(invocation, all, async (asked) => {
      const found = await reach(invocation, asked, goal, untilMs);
      if (found === undefined) return;
      const name = fullName(asked.resource, asked.name);
      terminal.out(printer?.print([found], true) ?? `${name} condition met\n`);
    });
  },
};
