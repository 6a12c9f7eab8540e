// The readiness that a machine reports for its ingress proxy. Pure.

import type { SkeinError } from '../../../runtime/index.ts';
import { readinessWithout } from '../../objects/ingress/ingress-readiness.ts';
import type { IngressReadiness } from '../../objects/ingress/ingress-readiness.ts';
import { formatRejections, type Rejection } from '../../objects/ingress/rejections.ts';
import type { ObjectView } from '../../objects/objects.ts';
import type { HttpProxy } from './http-proxy.ts';

interface ServingState {
  readonly taken: ReadonlyMap<number, string>;
  readonly rejections: readonly Rejection[];
  readonly view: ObjectView;
  readonly nodeName: string;
  readonly proxy: Pick<HttpProxy, 'programProblem'>;
}

const ANSWERS: IngressReadiness = {
  isReady: true,
  reason: 'Answers',
  message: 'this machine serves Ingresses',
};

export const statusWithOldProgram = (problem: string): IngressReadiness => ({
  isReady: true,
  reason: 'ProxyOutdated',
  message: `the proxy keeps running its old program: ${problem}`,
});

export function currentStatus({
  taken,
  rejections,
  view,
  nodeName,
  proxy,
}: ServingState): IngressReadiness {
  const problem = proxy.programProblem?.();
  const whole = problem === undefined ? ANSWERS : statusWithOldProgram(problem);
  const readiness = taken.size === 0 ? whole : readinessWithout(taken);
  if (rejections.length === 0) return readiness;
  const message = `${readiness.message}; ${formatRejections(rejections, view, nodeName)}`;
  return { ...readiness, message };
}

export const statusWithOldConfiguration = ({ message }: SkeinError): IngressReadiness => ({
  isReady: true,
  reason: 'AnswersInPart',
  message: `this machine serves Ingresses with an outdated configuration: ${message}`,
});

const REASONS: Readonly<Partial<Record<SkeinError['code'], IngressReadiness['reason']>>> = {
  'not-found': 'ProxyMissing',
  conflict: 'PortTaken',
  forbidden: 'PortForbidden',
};

export const statusAfterError = ({ code, message }: SkeinError): IngressReadiness => ({
  isReady: false,
  reason: REASONS[code] ?? 'ProxyFails',
  message,
});
