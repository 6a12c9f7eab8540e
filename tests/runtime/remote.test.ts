// Remote actors: messages leave through the resolver and arrive through `deliver`.

import assert from 'node:assert/strict';

import { createActorSystem } from '../../runtime/index.ts';
import type {
  Actor,
  ActorRef,
  ActorSystem,
  Address,
  RemoteResolver,
  SkeinError,
} from '../../runtime/index.ts';
import { at, createWorld, diarist } from './simulated-system.ts';
import { createRingLogger } from './simulator/ring-logger.ts';
import { createSimulation, type Simulation } from './simulator/simulation.ts';

interface Greeting {
  readonly type: 'greet';
  readonly name: string;
  readonly replyTo: ActorRef<string>;
}

const greeter: Actor<Greeting, undefined> = {
  start: () => undefined,
  receive: (state, { name, replyTo }) => {
    replyTo.tell(`hello ${name}`);
    return state;
  },
  schema: (value) => {
    const { name } = value as { readonly name?: unknown };
    return typeof name === 'string' ? undefined : `name is ${typeof name}, not a string`;
  },
};

/** Two peers whose messages cross as JSON, with refs as addresses, after a millisecond. */
function createPair() {
  const simulation = createSimulation(1);
  const systems = new Map<string, ActorSystem>();
  for (const name of ['here', 'there']) {
    const system = createSystem(simulation, name);
    const resolver: RemoteResolver = {
      send: (to, message) => {
        const target = systems.get(to.split('/')[2]!);
        if (target === undefined) return false;
        const frame = JSON.stringify(message, (key, value: unknown) =>
          key === 'replyTo' ? (value as ActorRef<never>).address : value,
        );
        simulation.schedule(1, () => {
          const decoded: unknown = JSON.parse(frame, (key, value: unknown) =>
            key === 'replyTo' ? target.refFrom(name, value as Address) : value,
          );
          target.deliver(name, to, decoded);
        });
        return true;
      },
    };
    system.connect(resolver);
    systems.set(name, system);
  }
  return { simulation, here: systems.get('here')!, there: systems.get('there')! };
}

function createSystem(simulation: Simulation, name: string): ActorSystem {
  const { clock, random, dispatcher } = simulation.peer(name);
  return createActorSystem({
    peer: name,
    clock,
    random,
    dispatcher,
    log: createRingLogger(clock),
    onFailure: (path, error) => assert.fail(`${path}: ${error.message}`),
  });
}

describe('a ref to an actor on another peer', () => {
  it('tells and asks as a ref to one here does', async () => {
    const { simulation, here, there } = createPair();
    there.spawn('greeter', greeter, undefined);
    const ref = at<Greeting>(here, 'greeter', 'there');
    const greet = (replyTo: ActorRef<string>) => ({ type: 'greet', name: 'you', replyTo }) as const;
    let answer: unknown;
    void here.ask(ref, greet, 100).then((outcome) => (answer = outcome));
    await simulation.run({ untilMs: 10 });
    assert.deepEqual(answer, { ok: true, value: 'hello you' });
    assert.equal(here.counters().deadLetters, 0);
  });

  it('makes dead letters when there is no mesh, no route or no encoding', () => {
    const { system, log } = createWorld();
    const ref = at<string>(system, 'a', 'there');
    ref.tell('no mesh');
    let send = (): boolean => false;
    system.connect({ send: () => send() });
    ref.tell('no route');
    send = () => assert.fail('cannot encode');
    ref.tell('no encoding');
    assert.equal(system.counters().deadLetters, 3);
    assert.equal(
      log.lines().find(({ level }) => level === 'error')?.fields['why'],
      'cannot encode',
    );
    assert.throws(() => system.connect({ send }), /already/);
  });

  it('fails the pending requests to a peer whose link is lost, and no others', async () => {
    const { simulation, here, there } = createPair();
    const greet = (replyTo: ActorRef<string>) => ({ type: 'greet', name: 'you', replyTo }) as const;
    there.spawn('silent', { ...greeter, receive: (state) => state }, undefined);
    let error: SkeinError | undefined;
    void here
      .ask(at<Greeting>(here, 'silent', 'there'), greet, 60_000)
      .then((outcome) => (error = outcome.ok ? undefined : outcome.error));
    await simulation.run({ untilMs: 10 });
    here.linkLost('elsewhere');
    await simulation.run({ untilMs: 20 });
    assert.equal(error, undefined);
    here.linkLost('there');
    await simulation.run({ untilMs: 21 });
    assert.equal(error!.code, 'timeout');
    assert.match(
      error!.message,
      /lost before it answered: the request may or may not have taken effect/,
    );
  });

  it('needs an address', () => {
    const { system } = createWorld();
    assert.throws(() => system.ref('nonsense' as Address), /is not an address: use skein:/);
  });
});

describe('delivery of messages from other peers', () => {
  it('lets in only what the schema of the actor allows', async () => {
    const { system, pass } = createWorld();
    const ref = system.spawn('greeter', greeter, undefined);
    const answers: string[] = [];
    const replyTo = { address: ref.address, tell: (text: string) => answers.push(text) };
    const good = { type: 'greet', name: 'you', replyTo };
    assert.equal(system.deliver('there', ref.address, good), undefined);
    const bad = system.deliver('there', ref.address, { ...good, name: 7 });
    assert.match(bad!, /refuses the message: name is number, not a string$/);
    // A schema that throws on the value counts as rejecting it.
    assert.match(system.deliver('there', ref.address, null)!, /refuses the message/);
    await pass(0);
    assert.deepEqual(answers, ['hello you']);
    assert.equal(system.counters().refusedMessages, 2);
  });

  it('lets nothing in to an actor without a schema', async () => {
    const { system, pass } = createWorld();
    const diary: string[] = [];
    const ref = system.spawn('private', diarist('private', diary), undefined);
    assert.match(
      system.deliver('there', ref.address, 'hello')!,
      /accepts no messages from other peers/,
    );
    await pass(0);
    assert.deepEqual(diary, ['private start']);
  });

  it('reports a missing actor, a full mailbox, and an address of another peer', () => {
    const { system } = createWorld();
    const open = { ...diarist('open', []), schema: () => undefined, mailboxLimit: 1 };
    const { address } = system.spawn('open', open, undefined);
    assert.equal(system.deliver('there', address, 'one'), undefined);
    assert.match(system.deliver('there', address, 'two')!, /mailbox is full/);
    assert.match(system.deliver('there', `${address}9` as Address, 'x')!, /there is no actor at/);
    assert.match(
      system.deliver('there', 'skein://there/open' as Address, 'x')!,
      /not an address on here/,
    );
    assert.match(system.deliver('there', 'nonsense' as Address, 'x')!, /not an address on here/);
    assert.deepEqual(system.counters(), {
      deadLetters: 2,
      refusedMessages: 2,
      processed: 0,
      living: 1,
    });
  });

  it('lets in answers by their id only, of the peer that was asked, and each once', async () => {
    const { system, pass } = createWorld();
    let place = '' as Address;
    system.connect({
      send: (_to, message) => {
        place = (message as { readonly replyTo: ActorRef<number> }).replyTo.address;
        return true;
      },
    });
    let value: unknown;
    const keeper = at<{ readonly replyTo: ActorRef<number> }>(system, 'keeper', 'there');
    void system.ask(keeper, (replyTo) => ({ replyTo }), 100).then((outcome) => (value = outcome));
    assert.match(place, /^skein:\/\/here\/ask\/[0-9a-f]{16}-1$/);
    assert.match(
      system.deliver('there', 'skein://here/ask/1' as Address, 666)!,
      /no request is pending/,
    );
    assert.match(
      system.deliver('elsewhere', place, 666)!,
      /elsewhere replied to a request that was sent to there/,
    );
    assert.equal(system.counters().refusedMessages, 1);
    assert.equal(system.deliver('there', place, 42), undefined);
    assert.match(system.deliver('there', place, 43)!, /no request is pending/);
    await pass(0);
    assert.deepEqual(value, { ok: true, value: 42 });
  });

  it('lets no other peer answer a request that was sent to a local actor', async () => {
    const { system, pass } = createWorld();
    let place = '' as Address;
    const keeper: Actor<{ readonly replyTo: ActorRef<number> }, undefined> = {
      start: () => undefined,
      receive: (state, { replyTo }) => {
        place = replyTo.address;
        return state;
      },
    };
    let value: unknown;
    const ref = system.spawn('keeper', keeper, undefined);
    void system.ask(ref, (replyTo) => ({ replyTo }), 100).then((outcome) => (value = outcome));
    await pass(0);
    assert.match(system.deliver('there', place, 666)!, /was sent to here/);
    at<number>(system, place.slice('skein://here/'.length)).tell(42);
    await pass(0);
    assert.deepEqual(value, { ok: true, value: 42 });
  });

  it('lets no peer impersonate another', async () => {
    const { system, pass } = createWorld();
    const received: string[] = [];
    const signed: Actor<{ readonly from: string }, undefined> = {
      start: () => undefined,
      receive: (state, { from }) => {
        received.push(from);
        return state;
      },
      schema: (value) => (typeof value === 'object' ? undefined : 'no object'),
      claimedPeer: ({ from }) => from,
    };
    const { address } = system.spawn('signed', signed, undefined);
    assert.match(
      system.deliver('there', address, { from: 'elsewhere' })!,
      /there claims to be elsewhere/,
    );
    assert.equal(system.deliver('there', address, { from: 'there' }), undefined);
    // Names nobody: the schema lets it in, and it claims nothing.
    assert.equal(system.deliver('there', address, {}), undefined);
    await pass(0);
    assert.deepEqual(received, ['there', undefined]);
    assert.equal(system.counters().refusedMessages, 1);
  });

  it('also checks messages to a ref that another peer sent', async () => {
    const { system, pass } = createWorld();
    const diary: string[] = [];
    const { address } = system.spawn('private', diarist('private', diary), undefined);
    system.refFrom<unknown>('there', address).tell('hello');
    await pass(0);
    assert.deepEqual(diary, ['private start']);
    assert.equal(system.counters().refusedMessages, 1);
    const refFrom = (text: string) => system.refFrom<unknown>('there', text as Address);
    // Any peer may name an actor, but the reply address of a request is usable only by the peer that was asked.
    assert.equal(refFrom('skein://elsewhere/a').address, 'skein://elsewhere/a');
    assert.equal(refFrom('skein://there/ask/1').address, 'skein://there/ask/1');
    assert.throws(() => refFrom('skein://elsewhere/ask/1'), /only the recipient of the request/);
    assert.throws(() => refFrom('nonsense'), /is not an address/);
  });
});
