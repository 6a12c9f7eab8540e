// The one way in which commands wait, in virtual time.

import { deepEqual, equal, rejects } from 'node:assert/strict';
import type { Client } from '../../cli/client/client.ts';
import { cleanUp, waitFor, type WaitOptions } from '../../cli/client/waiting.ts';
import { EXIT, refused, unreachablePeer } from '../../cli/shell/failure.ts';
import type { Clock } from '../../runtime/index.ts';

describe('waiting', () => {
  let nowMs = 0;
  let notes: string[] = [];
  let interrupt = new AbortController();
  beforeEach(() => {
    nowMs = 0;
    notes = [];
    interrupt = new AbortController();
  });

  /** A timer fires in the next turn, and time jumps to it. */
  const clock: Clock = {
    monotonicMs: () => nowMs,
    wallMs: () => nowMs,
    setTimer: (delayMs, fire) => {
      const turn = setImmediate(() => {
        nowMs += delayMs;
        fire();
      });
      return { cancel: () => clearImmediate(turn) };
    },
  };
  const client: Pick<Client, 'clock' | 'note'> = { clock, note: (line) => void notes.push(line) };

  /** Reads the responses in turn, and then the last one for ever. */
  const wait = (
    responses: readonly (string | Error)[],
    options: Partial<WaitOptions<string>> = {},
  ): Promise<string> => {
    let reads = 0;
    const read = async (): Promise<string> => {
      const response = responses[reads++] ?? responses.at(-1) ?? '';
      if (response instanceof Error) throw response;
      return response;
    };
    const until = (value: string): boolean => value === 'done';
    return waitFor(client, interrupt.signal, read, { until, intervalMs: 1_000, ...options });
  };
  const lostPeer = unreachablePeer('no peer');
  const lostLeader = refused('no leader', { code: 503, reason: 'ServiceUnavailable' });

  it('outlasts the loss of a peer and of a leader, and prints each progress line once', async () => {
    const responses = ['copying', lostPeer, 'copying', lostLeader, 'stopping', 'done'];
    equal(await wait(responses, { progress: (value) => [value, undefined] }), 'done');
    deepEqual(notes, ['copying', 'stopping']);
  });

  it('fails at once at any other error', async () => {
    const forbidden = refused('forbidden', { code: 403, reason: 'Forbidden' });
    await rejects(wait([forbidden]), forbidden);
    equal(nowMs, 0);
  });

  it('gives up after a minute without any response', async () => {
    await rejects(wait(['copying', lostPeer]), { exitCode: EXIT.unreachable });
    equal(nowMs, 61_000);
  });

  it('outlasts a longer outage if it expects restarts, up to its deadline', async () => {
    const options = { expectsRestarts: true, timeoutMs: 300_000 };
    await rejects(wait([lostPeer], options), { exitCode: EXIT.refused });
    equal(nowMs, 301_000);
  });

  it('outlasts a failing webhook only if it expects restarts', async () => {
    const internal = refused('failed calling webhook', { code: 500, reason: 'InternalError' });
    equal(await wait([internal, 'done'], { expectsRestarts: true }), 'done');
    await rejects(wait([internal, 'done']), internal);
  });

  it('returns the last value at the deadline, or fails with the given text', async () => {
    equal(await wait(['copying'], { timeoutMs: 5_000 }), 'copying');
    const timeoutText = (value: string): string => `still ${value}`;
    await rejects(wait(['copying'], { timeoutMs: 5_000, timeoutText }), {
      message: 'still copying',
    });
  });

  it('ends at Ctrl-C', async () => {
    const progress = (): readonly string[] => {
      interrupt.abort();
      return [];
    };
    await rejects(wait(['copying'], { progress }), { name: 'AbortError' });
    equal(nowMs, 0);
  });

  it('gives a clean-up that hangs a deadline of its own', async () => {
    const hanging = cleanUp(client, () => new Promise<void>(() => undefined), 5_000);
    await rejects(hanging, { exitCode: EXIT.refused });
    equal(nowMs, 5_000);
  });
});
