// Simulates both ends of a lane over a stream, a control lane and dedicated connections that may break anywhere, in
// random order.

import { pick, type Random } from '../../../runtime/index.ts';
import {
  createDedicatedLane,
  type DedicatedLane,
  type DedicatedConnection,
  type ConnectionEvents,
} from '../../../mesh/dedicated/dedicated-lane.ts';

/** What is under way in one direction of one path, in order. */
type Way = (() => void)[];

interface Wire {
  readonly to: Record<End, Way>;
  readonly events: Partial<Record<End, ConnectionEvents>>;
  readonly paused: Record<End, boolean>;
  readonly closed: Record<End, boolean>;
}

export type End = 'a' | 'b';
const ENDS: readonly End[] = ['a', 'b'];
const other = (end: End): End => (end === 'a' ? 'b' : 'a');

export interface SimulatedExpress {
  readonly lanes: Readonly<Record<End, DedicatedLane>>;
  readonly arrived: Readonly<Record<End, number[]>>;
  readonly faults: readonly string[];
  /** Frames that went over a connection. */
  readonly carried: () => number;
  /** Lets one thing happen that is under way; false when there is none. */
  readonly step: () => boolean;
  /** `a` dials. Each end learns of the connection in its own time, or the first that does is the only one. */
  readonly dial: () => void;
  /** Ends the newest connection, and loses some of what is under way there. */
  readonly cut: () => void;
  /** Both ends look after their lanes; not while they are telling each other that a connection is over. */
  readonly care: () => void;
}

export function simulateExpress(random: Random, limitBytes: number): SimulatedExpress {
  const streams: Record<End, Way> = { a: [], b: [] };
  const control: Record<End, Way> = { a: [], b: [] };
  const arrived: Record<End, number[]> = { a: [], b: [] };
  const faults: string[] = [];
  const wires: Wire[] = [];
  const opening: Way = [];
  let carried = 0;

  const laneOf = (end: End): DedicatedLane =>
    createDedicatedLane({
      stream: {
        send: (frame) => streams[other(end)].push(() => lanes[other(end)].fromStream(frame)) > 0,
        finish: () => undefined,
        ended: new Promise(() => undefined),
        close: () => undefined,
      },
      limitBytes,
      received: (frame) => arrived[end].push(Buffer.from(frame).readUInt32BE(1)),
      tellOver: (count) => control[other(end)].push(() => lanes[other(end)].over(count)),
      broken: (error) => faults.push(error.message),
    });
  const lanes: Record<End, DedicatedLane> = { a: laneOf('a'), b: laneOf('b') };

  const close = (wire: Wire, end: End): void => {
    if (wire.closed[end]) return;
    wire.closed[end] = true;
    wire.to[end].length = 0;
    const there = other(end);
    wire.to[there].push(() => {
      wire.closed[there] = true;
      wire.events[there]?.ended();
    });
  };

  const board = (wire: Wire, end: End, ticket: ReturnType<DedicatedLane['ticket']>): void => {
    if (wire.closed[end]) return;
    const there = other(end);
    const own: DedicatedConnection = {
      send: (frame) => {
        if (wire.closed[end]) return;
        carried += 1;
        wire.to[there].push(() => wire.events[there]?.frame(frame));
      },
      pause: () => void (wire.paused[end] = true),
      resume: () => void (wire.paused[end] = false),
      close: () => close(wire, end),
    };
    const events = ticket(own);
    if (events === undefined) close(wire, end);
    else wire.events[end] = events;
  };

  /** The paths on which something can arrive now. */
  const moving = (): Way[] => [
    ...[streams.a, streams.b, control.a, control.b, opening].filter(({ length }) => length > 0),
    ...wires.flatMap((wire) =>
      ENDS.filter(
        (end) =>
          wire.to[end].length > 0 &&
          !wire.paused[end] &&
          (wire.events[end] !== undefined || wire.closed[other(end)]),
      ).map((end) => wire.to[end]),
    ),
  ];

  return {
    lanes,
    arrived,
    faults,
    carried: () => carried,
    step: () => {
      const way = pick(random, moving());
      way?.shift()?.();
      return way !== undefined;
    },
    dial: () => {
      const pair = <T>(value: () => T): Record<End, T> => ({ a: value(), b: value() });
      const wire: Wire = {
        to: pair(() => []),
        events: {},
        paused: pair(() => false),
        closed: pair(() => false),
      };
      wires.push(wire);
      const ticket = lanes.a.ticket();
      // The side that is dialled knows first that the key is proved.
      opening.push(() => board(wire, 'b', lanes.b.ticket()));
      opening.push(() => board(wire, 'a', ticket));
    },
    cut: () => {
      const wire = wires.at(-1);
      if (wire === undefined) return;
      for (const end of ENDS) {
        const way = wire.to[end];
        way.length = random.integer(way.length + 1);
        way.push(() => {
          wire.closed[end] = true;
          wire.events[end]?.ended();
        });
        wire.paused[end] = false;
      }
    },
    care: () => {
      if (control.a.length + control.b.length > 0) return;
      for (const end of ENDS) lanes[end].care();
    },
  };
}

/** A numbered frame, of a kind that has no meaning to the link itself. */
export function frameOf(number: number, bytes = 5): Uint8Array {
  const frame = Buffer.alloc(bytes);
  frame[0] = 0x11;
  frame.writeUInt32BE(number, 1);
  return frame;
}
