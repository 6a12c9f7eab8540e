// A lane with two ways: the stream that every link has, and, while there is one, a connection of its own. Pure.
//
//   stream --a connection opens--> express --it ends, or stands still--> halted --the other side has told--> stream
//
// The first word over a connection says how many frames went over the stream before it, and the receiver hears those
// first. When the connection is over, each side tells how many frames it has heard over it. The others are sent again,
// over the stream. So no frame is lost or doubled, and none overtakes another.

import { SkeinError } from '../../runtime/index.ts';
import { decodeLinkWord, encodeLinkWord, isLinkWord } from '../libp2p/control-messages.ts';
import { createKeptFrames } from './unacknowledged-frames.ts';

/** A side tells what it has heard after so many frames or bytes, so that the other need not keep them. */
const TELL_FRAMES = 64;
const TELL_BYTES = 256 * 1024;

/** A connection is over when nothing has come of what was sent for so many rounds of `care`. */
const STILL_ROUNDS_LIMIT = 6;

/** A lane that has carried less needs no connection of its own. */
const BUSY_FRAMES = 32;

/** A connection of its own, as the lane uses it. */
export interface ExpressWire {
  /** Sends a frame behind all earlier ones. Those of one turn leave together. */
  readonly send: (frame: Uint8Array) => void;
  readonly pause: () => void;
  readonly resume: () => void;
  /** Ends it; what was not sent is dropped. It reports nothing more. */
  readonly close: () => void;
}

/** What a connection reports. */
export interface WireEvents {
  readonly frame: (frame: Uint8Array) => void;
  readonly ended: () => void;
}

/** Puts the lane on an open connection. Undefined when it no longer wants it; the caller then closes it. */
export type Ticket = (wire: ExpressWire) => WireEvents | undefined;

/** The lane over the stream. */
export interface StreamLane {
  readonly send: (frame: Uint8Array) => boolean;
  readonly finish: () => void;
  readonly ended: Promise<void>;
  readonly close: () => void;
}

export interface ExpressLaneOptions {
  readonly stream: StreamLane;
  /** The most bytes that may wait until the other side has heard them; `send` refuses more. */
  readonly limitBytes: number;
  readonly received: (frame: Uint8Array) => void;
  /** Tells the other side, over another lane, how many frames were heard over the connection that is over. */
  readonly tellOver: (heard: number) => void;
  /** Ends the link, because frames would be lost. */
  readonly broken: (error: SkeinError) => void;
}

export interface ExpressLane extends StreamLane {
  /** Call this for each frame that came over the stream. */
  readonly fromStream: (frame: Uint8Array) => void;
  /** Whether it carries enough for a connection of its own, and has none. */
  readonly wantsWire: () => boolean;
  /** For a connection that is opened now. It is void once the other side has told that one is over. */
  readonly ticket: () => Ticket;
  /** Call this when the other side tells that the connection is over, and how many frames it has heard over it. */
  readonly over: (heard: number) => void;
  /** Call this once a second. */
  readonly care: () => void;
}

export function createExpressLane(options: ExpressLaneOptions): ExpressLane {
  const { stream, received } = options;
  const kept = createKeptFrames(options.limitBytes);
  let way: 'stream' | 'express' | 'halted' | 'closed' = 'stream';
  let wire: ExpressWire | undefined;
  let isFinishing = false;
  /** The frames over the stream in each direction since the link began. */
  let streamSent = 0;
  let streamHeard = 0;
  /** After how many frames over the stream the connection's are heard; undefined until the other side has said it. */
  let startsAfter: number | undefined;
  /** Frames of the connection that have overtaken the stream's. The connection pauses meanwhile. */
  let early: Uint8Array[] = [];
  /** What was heard over the connection: all, and what the other side has not been told of. */
  let heard = 0;
  let untoldFrames = 0;
  let untoldBytes = 0;
  /** What was heard is told with the next frame, or in the next round. */
  let isTellingDue = false;
  /** Rounds without a sign that anything sent arrives. */
  let stillRounds = 0;
  /** Grows when the other side tells that a connection is over. */
  let tickets = 0;

  const tellHeard = (): void => {
    untoldFrames = 0;
    untoldBytes = 0;
    isTellingDue = false;
    wire?.send(encodeLinkWord({ type: 'heard', value: heard >>> 0 }));
  };

  const isLevel = (): boolean => startsAfter === streamHeard >>> 0;

  const hear = (frame: Uint8Array): void => {
    heard += 1;
    untoldFrames += 1;
    untoldBytes += frame.length;
    received(frame);
    if (untoldFrames >= TELL_FRAMES || untoldBytes >= TELL_BYTES) tellHeard();
  };

  const board = (opened: ExpressWire): void => {
    way = 'express';
    wire = opened;
    startsAfter = undefined;
    early = [];
    heard = 0;
    untoldFrames = 0;
    untoldBytes = 0;
    isTellingDue = false;
    stillRounds = 0;
    opened.send(encodeLinkWord({ type: 'after', value: streamSent >>> 0 }));
  };

  /** Hears nothing more from the connection, so that the number that is told stays true. */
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
    const word = isLinkWord(frame) ? decodeLinkWord(frame) : undefined;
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
      // This side never used that connection, so it has heard nothing over it.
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
      if (stillRounds <= STILL_ROUNDS_LIMIT) return;
      if (way === 'express') halt();
      else options.broken(new SkeinError('timeout', 'no word on what arrived'));
    },
  };
}

const wrongCount = (count: number): SkeinError =>
  new SkeinError('corrupt', `the other side says that it has heard ${count} frames: never sent`);
