import { equal } from 'node:assert/strict';
import { z } from 'zod';
import { respondToZone, requestFromZone, openMessageStream } from '../../../mesh/index.ts';
import { createSystemClock } from '../../../runtime/index.ts';
import { createTiedZones } from './memory-federation.ts';

const count = z.object({ copies: z.number() });

describe('messages between zones', () => {
  const clock = createSystemClock();
  const ask = (answer: unknown) => {
    const zones = createTiedZones(['office', 'paris']);
    zones.of('paris').handle('offer', (from, header, stream) => {
      equal(from, 'office');
      equal((header as { pods: number }).pods, 3);
      respondToZone(stream, answer);
    });
    return requestFromZone(zones.of('office'), clock, {
      zone: 'paris',
      service: 'offer',
      ask: { pods: 3 },
      answer: count,
      withinMs: 5_000,
    });
  };

  it('answers a request', async () => {
    const answered = await ask({ copies: 2 });
    equal(answered.ok && answered.value.copies, 2);
  });

  it('rejects a response that does not match its schema', async () => {
    const answered = await ask({ copies: 'two' });
    equal(!answered.ok && answered.error.code, 'corrupt');
  });

  it('says which zone does not answer', async () => {
    const zones = createTiedZones(['office', 'paris']);
    zones.cut('office', 'paris');
    const question = { service: 'offer', ask: {}, answer: count, withinMs: 5_000 } as const;
    const cut = await requestFromZone(zones.of('office'), clock, { ...question, zone: 'paris' });
    equal(!cut.ok && cut.error.code, 'unavailable');
    const unknown = await requestFromZone(zones.of('office'), clock, { ...question, zone: 'rome' });
    equal(!unknown.ok && unknown.error.code, 'not-found');
  });

  it('carries messages both ways, in order, until one side ends', async () => {
    const zones = createTiedZones(['office', 'paris']);
    zones.of('paris').handle('follow', (_from, _header, stream) => {
      const connection = openMessageStream(stream);
      const echo = async (): Promise<void> => {
        for await (const { copies } of connection.receive(count))
          await connection.send({ copies: copies * 2 });
        connection.end();
      };
      void echo();
    });
    const opened = await zones.of('office').open('paris', 'follow', {});
    if (!opened.ok) throw opened.error;
    const connection = openMessageStream(opened.value);
    const say = async (): Promise<void> => {
      for (let copies = 1; copies <= 100; copies++) await connection.send({ copies });
      connection.end();
    };
    void say();
    let sum = 0;
    for await (const { copies } of connection.receive(count)) sum += copies;
    equal(sum, 10_100);
  });
});
