// A lane that switches between the link's multiplexed stream and a dedicated connection, while there is one. Pure.
//
//   stream --a connection opens--> express --it ends or stalls--> halted --the other side reports its count--> stream
//
// The first message on a connection says how many frames went over the stream before it, and the receiver delivers
// those first. When the connection ends, each side reports how many frames it received over it. The rest are resent
// over the stream. So no frame is lost, duplicated or reordered.

import { SkeinError } from '../../runtime/index.ts';
import {
  decodeControlMessage,
  encodeControlMessage,
  isControlMessage,
} from '../libp2p/control-messages.ts';
import { createUnacknowledgedFrames } from './unacknowledged-frames.ts';

/** A side acknowledges after this many frames or bytes, so that the other can drop them from its buffer. */
const ACK_FRAMES = 64;
const ACK_BYTES = 256 * 1024;

/** A connection counts as dead when nothing sent has been acknowledged for this many rounds of `care`. */
const STALLED_ROUNDS_LIMIT = 6;

/** A lane that has carried fewer frames needs no dedicated connection. */
const BUSY_FRAMES = 32;

/** A dedicated connection, as the lane uses it. */
export interface DedicatedConnection {
  /** Sends a frame behind all earlier ones. Those of one turn leave together. */
  readonly send: (frame: Uint8Array) => void;
  readonly pause: () => void;
  readonly resume: () => void;
  /** Ends it; what was not sent is dropped. It reports nothing more. */
  readonly close: () => void;
}

/** What a connection reports. */
export interface ConnectionEvents {
  readonly frame: (frame: Uint8Array) => void;
  readonly ended: () => void;
}

/** Moves the lane to an open connection. Undefined if the lane no longer wants it; the caller then closes it. */
export type Ticket = (wire: DedicatedConnection) => ConnectionEvents | undefined;

/** The lane over the stream. */
export interface StreamLane {
  readonly send: (frame: Uint8Array) => boolean;
  readonly finish: () => void;
  readonly ended: Promise<void>;
  readonly close: () => void;
}

export interface DedicatedLaneOptions {
  readonly stream: StreamLane;
  /** The most unacknowledged bytes; `send` refuses more. */
  readonly limitBytes: number;
  readonly received: (frame: Uint8Array) => void;
  /** Tells the other side, over another lane, how many frames were received over the connection that has ended. */
  readonly tellOver: (heard: number) => void;
  /** Ends the link, because frames would be lost. */
  readonly broken: (error: SkeinError) => void;
}

export interface DedicatedLane extends StreamLane {
  /** Call this for each frame that came over the stream. */
  readonly fromStream: (frame: Uint8Array) => void;
  /** Whether the lane is busy enough for a dedicated connection, and has none. */
  readonly wantsWire: () => boolean;
  /**
   * A ticket for a connection that is being opened now. It is void once the other side reports that a connection has
   * ended.
   */
  readonly ticket: () => Ticket;
  /** Call this when the other side reports that the connection has ended, and how many frames it received over it. */
  readonly over: (heard: number) => void;
  /** Call this once a second. */
  readonly care: () => void;
}

export function createDedicatedLane(options: DedicatedLaneOptions): DedicatedLane {
  const { stream, received } = options;
  const kept = createUnacknowledgedFrames(options.limitBytes);
  let way: 'stream' | 'express' | 'halted' | 'closed' = 'stream';
  let wire: DedicatedConnection | undefined;
  let isFinishing = false;
  /** The frames over the stream in each direction since the link began. */
  let streamSent = 0;
  let streamHeard = 0;
  /** How many stream frames precede the connection's frames; undefined until the other side has sent that number. */
  let startsAfter: number | undefined;
  /** Frames of the connection that have overtaken the stream's. The connection pauses meanwhile. */
  let early: Uint8Array[] = [];
  /** Frames received over the connection: in total, and not yet acknowledged. */
  let heard = 0;
  let untoldFrames = 0;
  let untoldBytes = 0;
  /** An acknowledgement is sent with the next frame, or in the next round. */
  let isTellingDue = false;
  /** Rounds without a sign that anything sent arrives. */
  let stillRounds = 0;
  /** Incremented when the other side reports that a connection has ended. */
  let tickets = 0;

  const tellHeard = (): void => {
    untoldFrames = 0;
    untoldBytes = 0;
    isTellingDue = false;
    wire?.send(encodeControlMessage({ type: 'heard', value: heard >>> 0 }));
  };

  const isLevel = (): boolean => startsAfter === streamHeard >>> 0;

  const hear = (frame: Uint8Array): void => {
    heard += 1;
    untoldFrames += 1;
    untoldBytes += frame.length;
    received(frame);
    if (untoldFrames >= ACK_FRAMES || untoldBytes >= ACK_BYTES) tellHeard();
  };

  const board = (opened: DedicatedConnection): void => {
    way = 'express';
    wire = opened;
    startsAfter = undefined;
    early = [];
    heard = 0;
    untoldFrames = 0;
    untoldBytes = 0;
    isTellingDue = false;
    stillRounds = 0;
    opened.send(encodeControlMessage({ type: 'after', value: streamSent >>> 0 }));
  };

  /** Stops receiving from the connection, so that the reported count stays correct. */
  const halt = (): void => {
    if (way !== 'express') return;
    way = 'halted';
    wire?.close();
    wire = undefined;
    early = [];
    stillRounds = 0;
    options.tellOver(heard >>> 0);
  };

  const fromWire = (frame: Uint8Array): void => {
    stillRounds = 0;
    const word = isControlMessage(frame) ? decodeControlMessage(frame) : undefined;
    if (word?.type === 'heard') {
      if (!kept.heard(word.value)) options.broken(wrongCount(word.value));
    } else if (word?.type === 'after') startsAfter = word.value;
    else if (early.length === 0 && isLevel()) hear(frame);
    else {
      early.push(frame);
      wire?.pause();
    }
  };

  const send = (frame: Uint8Array): boolean => {
    if (way === 'stream' || way === 'closed') {
      const isSent = stream.send(frame);
      if (isSent) streamSent += 1;
      return isSent;
    }
    if (isFinishing || !kept.keep(frame)) return false;
    if (isTellingDue) tellHeard();
    wire?.send(frame);
    return true;
  };

  return {
    send,
    ended: stream.ended,
    finish: () => {
      isFinishing = true;
      stream.finish();
    },
    close: () => {
      way = 'closed';
      wire?.close();
      wire = undefined;
      early = [];
      kept.takeAll();
      stream.close();
    },
    fromStream: (frame) => {
      streamHeard += 1;
      received(frame);
      if (way !== 'express' || early.length === 0 || !isLevel()) return;
      const caughtUp = early;
      early = [];
      for (const one of caughtUp) if (way === 'express') hear(one);
      wire?.resume();
    },
    wantsWire: () => way === 'stream' && !isFinishing && streamSent + streamHeard >= BUSY_FRAMES,
    ticket: () => {
      const valid = tickets;
      return (opened) => {
        if (way !== 'stream' || isFinishing || valid !== tickets) return undefined;
        board(opened);
        const isOn = (): boolean => wire === opened;
        return {
          frame: (frame) => {
            if (isOn()) fromWire(frame);
          },
          ended: () => {
            if (isOn()) halt();
          },
        };
      };
    },
    over: (count) => {
      if (way === 'closed') return;
      tickets += 1;
      // This side never used that connection, so it received nothing over it.
      if (way === 'stream') return options.tellOver(0);
      halt();
      if (!kept.heard(count)) return options.broken(wrongCount(count));
      way = 'stream';
      const isAllSent = kept.takeAll().every(send);
      if (!isAllSent) {
        options.broken(new SkeinError('overloaded', 'too much waits to be sent again'));
      }
    },
    care: () => {
      if (way === 'express' && untoldFrames > 0) {
        if (isTellingDue) tellHeard();
        else isTellingDue = true;
      }
      stillRounds = kept.size() > 0 ? stillRounds + 1 : 0;
      if (stillRounds <= STALLED_ROUNDS_LIMIT) return;
      if (way === 'express') halt();
      else options.broken(new SkeinError('timeout', 'no word on what arrived'));
    },
  };
}

const wrongCount = (count: number): SkeinError =>
  new SkeinError('corrupt', `the other side says that it has heard ${count} frames: never sent`);
