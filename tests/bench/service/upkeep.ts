// The cost of the program that maintains Service rules: to load them, to change one, and while idle.

import { setTimeout as delay } from 'node:timers/promises';
import { median } from '../consensus/contender.ts';
import type { ManyServices } from './many-services.ts';
import { SPEAKERS } from './pod-server.ts';
import { cpuMsOf, memoryMbOf } from './process-cost.ts';

const CHANGES = 20;
/** The peer's code is compiled while these are done. */
const WARM_UPS = 100;
/** kube-proxy writes once a second at most, unless told otherwise: no change has to wait for the one before. */
const PAUSE_MS = 1_200;
const REST_MS = 10_000;

/** A Service whose pod changes, routed by one of the programs. */
export interface Watched {
  readonly name: string;
  /** Resolves when the client gets that answer there. */
  readonly answers: (answer: string) => Promise<unknown>;
}

export interface Upkeep {
  /** From the program's start until a Service answers. */
  readonly loadMs: number;
  readonly loadCpuMs: number;
  /** From the write until the client reaches the new pod. */
  readonly changeMs: number;
  readonly changeCpuMs: number;
  /** Of one core, while nothing happens. */
  readonly restPercent: number;
  readonly memoryMb: number;
}

/**
 * `start` starts the program with no rules installed, and returns its pid. The CPU time of a write that affects no
 * Service is subtracted, because one of the programs is also the API server.
 */
export async function measureUpkeep(
  services: ManyServices,
  { name, answers }: Watched,
  start: () => Promise<number>,
): Promise<Upkeep> {
  const startMs = performance.now();
  const pid = await start();
  await answers('old');
  const loadMs = performance.now() - startMs;
  const loadCpuMs = cpuMsOf(pid);

  for (let turn = 0; turn < WARM_UPS; turn++) {
    await services.move(name, turn % 2 === 0 ? SPEAKERS.new : SPEAKERS.old);
    await services.writeElse(turn);
  }
  await answers('old');
  await delay(PAUSE_MS);
  const restCpuMs = cpuMsOf(pid);
  await delay(REST_MS);
  const restShare = (cpuMsOf(pid) - restCpuMs) / REST_MS;

  /** The CPU time of all turns, minus the idle cost. */
  const costOf = async (work: (turn: number) => Promise<unknown>): Promise<number> => {
    const [beganMs, cpuMs] = [performance.now(), cpuMsOf(pid)];
    for (let turn = 0; turn < CHANGES; turn++) {
      await work(turn);
      await delay(PAUSE_MS);
    }
    return cpuMsOf(pid) - cpuMs - restShare * (performance.now() - beganMs);
  };
  const tookMs: number[] = [];
  const changeCpuMs = await costOf(async (turn) => {
    const next = turn % 2 === 0 ? 'new' : 'old';
    const beganMs = performance.now();
    const answered = answers(next);
    await services.move(name, SPEAKERS[next]);
    await answered;
    tookMs.push(performance.now() - beganMs);
  });
  const elseCpuMs = await costOf(services.writeElse);
  return {
    loadMs,
    loadCpuMs,
    changeMs: median(tookMs),
    changeCpuMs: Math.max(0, changeCpuMs - elseCpuMs) / CHANGES,
    restPercent: restShare * 100,
    memoryMb: memoryMbOf(pid),
  };
}
