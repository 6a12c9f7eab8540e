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

/** A connection counts as dead when no sent frame has been acknowledged for this many calls of `care`. */
const STALLED_ROUNDS_LIMIT = 6;

/** A lane that has carried fewer frames than this gets no dedicated connection. */
const BUSY_FRAMES = 32;

/** A dedicated connection, as the lane uses it. */
export interface DedicatedConnection {
  /** Sends a frame after all earlier frames. Frames sent in one turn of the event loop are written together. */
  readonly send: (frame: Uint8Array) => void;
  readonly pause: () => void;
  readonly resume: () => void;
  /** Closes the connection and drops unsent frames. No further events are reported. */
  readonly close: () => void;
}

/** The events that a dedicated connection reports to its lane. */
export interface ConnectionEvents {
  readonly frame: (frame: Uint8Array) => void;
  readonly ended: () => void;
}

/**
 * Moves the lane to an open connection. Undefined if the lane no longer needs the connection; the caller then closes
 * it.
 */
export type Ticket = (connection: DedicatedConnection) => ConnectionEvents | undefined;

/** The lane over the link's multiplexed stream. */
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
  /** Reports to the other side, over another lane, how many frames were received over the connection that has ended. */
  readonly tellOver: (receivedCount: number) => void;
  /** Ends the link, because frames would be lost. */
  readonly broken: (error: SkeinError) => void;
}

export interface DedicatedLane extends StreamLane {
  /** Call this for each frame that came over the stream. */
  readonly fromStream: (frame: Uint8Array) => void;
  /** Whether the lane is busy enough for a dedicated connection, and does not have one yet. */
  readonly wantsWire: () => boolean;
  /**
   * A ticket for a connection that is being opened now. It is void once the other side reports that a connection has
   * ended.
   */
  readonly ticket: () => Ticket;
  /** Call this when the other side reports that the connection has ended, and how many frames it received over it. */
  readonly over: (receivedCount: number) => void;
  /** Periodic maintenance: acknowledgements and stall detection. Call this once a second. */
  readonly care: () => void;
}

export function createDedicatedLane(options: DedicatedLaneOptions): DedicatedLane {
  const { stream, received } = options;
  const unacknowledged = createUnacknowledgedFrames(options.limitBytes);
  let mode: 'stream' | 'express' | 'halted' | 'closed' = 'stream';
  let connection: DedicatedConnection | undefined;
  let isFinishing = false;
  /** The frames over the stream in each direction since the link began. */
  let streamSent = 0;
  let streamReceived = 0;
  /** How many stream frames precede the connection's frames; undefined until the other side has sent that number. */
  let startsAfter: number | undefined;
  /** Frames of the connection that have overtaken the stream's. The connection pauses meanwhile. */
  let early: Uint8Array[] = [];
  /** Frames received over the connection: in total, and not yet acknowledged. */
  let receivedCount = 0;
  let untoldFrames = 0;
  let untoldBytes = 0;
  /** An acknowledgement is sent with the next frame, or in the next call of `care`. */
  let isAckDue = false;
  /** The number of calls of `care` without any sign that sent frames arrive. */
  let stillRounds = 0;
  /** Incremented when the other side reports that a connection has ended. */
  let tickets = 0;

  const sendAck = (): void => {
    untoldFrames = 0;
    untoldBytes = 0;
    isAckDue = false;
    connection?.send(encodeControlMessage({ type: 'heard', value: receivedCount >>> 0 }));
  };

  const isLevel = (): boolean => startsAfter === streamReceived >>> 0;

  const receive = (frame: Uint8Array): void => {
    receivedCount += 1;
    untoldFrames += 1;
    untoldBytes += frame.length;
    received(frame);
    if (untoldFrames >= ACK_FRAMES || untoldBytes >= ACK_BYTES) sendAck();
  };

  const switchTo = (opened: DedicatedConnection): void => {
    mode = 'express';
    connection = opened;
    startsAfter = undefined;
    early = [];
    receivedCount = 0;
    untoldFrames = 0;
    untoldBytes = 0;
    isAckDue = false;
    stillRounds = 0;
    opened.send(encodeControlMessage({ type: 'after', value: streamSent >>> 0 }));
  };

  /** Stops receiving from the connection, so that the reported count stays correct. */
  const halt = (): void => {
    if (mode !== 'express') return;
    mode = 'halted';
    connection?.close();
    connection = undefined;
    early = [];
    stillRounds = 0;
    options.tellOver(receivedCount >>> 0);
  };

  const fromDedicated = (frame: Uint8Array): void => {
    stillRounds = 0;
    const control = isControlMessage(frame) ? decodeControlMessage(frame) : undefined;
    if (control?.type === 'heard') {
      if (!unacknowledged.acknowledge(control.value)) options.broken(wrongCount(control.value));
    } else if (control?.type === 'after') startsAfter = control.value;
    else if (early.length === 0 && isLevel()) receive(frame);
    else {
      early.push(frame);
      connection?.pause();
    }
  };

  const send = (frame: Uint8Array): boolean => {
    if (mode === 'stream' || mode === 'closed') {
      const isSent = stream.send(frame);
      if (isSent) streamSent += 1;
      return isSent;
    }
    if (isFinishing || !unacknowledged.keep(frame)) return false;
    if (isAckDue) sendAck();
    connection?.send(frame);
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
      mode = 'closed';
      connection?.close();
      connection = undefined;
      early = [];
      unacknowledged.takeAll();
      stream.close();
    },
    fromStream: (frame) => {
      streamReceived += 1;
      received(frame);
      if (mode !== 'express' || early.length === 0 || !isLevel()) return;
      const caughtUp = early;
      early = [];
      for (const one of caughtUp) if (mode === 'express') receive(one);
      connection?.resume();
    },
    wantsWire: () =>
      mode === 'stream' && !isFinishing && streamSent + streamReceived >= BUSY_FRAMES,
    ticket: () => {
      const valid = tickets;
      return (opened) => {
        if (mode !== 'stream' || isFinishing || valid !== tickets) return undefined;
        switchTo(opened);
        const isOn = (): boolean => connection === opened;
        return {
          frame: (frame) => {
            if (isOn()) fromDedicated(frame);
          },
          ended: () => {
            if (isOn()) halt();
          },
        };
      };
    },
    over: (count) => {
      if (mode === 'closed') return;
      tickets += 1;
      // This side never used the ended connection, so it received no frames over it.
      if (mode === 'stream') return options.tellOver(0);
      halt();
      if (!unacknowledged.acknowledge(count)) return options.broken(wrongCount(count));
      mode = 'stream';
      const isAllSent = unacknowledged.takeAll().every(send);
      if (!isAllSent) {
        options.broken(
          new SkeinError('overloaded', 'too many frames are waiting for retransmission'),
        );
      }
    },
    care: () => {
      if (mode === 'express' && untoldFrames > 0) {
        if (isAckDue) sendAck();
        else isAckDue = true;
      }
      stillRounds = unacknowledged.size() > 0 ? stillRounds + 1 : 0;
      if (stillRounds <= STALLED_ROUNDS_LIMIT) return;
      if (mode === 'express') halt();
      else options.broken(new SkeinError('timeout', 'timed out waiting for an acknowledgement'));
    },
  };
}

const wrongCount = (count: number): SkeinError =>
  new SkeinError(
    'corrupt',
    `the other side acknowledged ${count} frames, which does not match the frames sent`,
  );
