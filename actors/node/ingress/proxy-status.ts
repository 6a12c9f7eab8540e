// The readiness that a machine reports for its ingress proxy. Pure.

import type { SkeinError } from '../../../runtime/index.ts';
import { readinessWithout } from '../../objects/ingress/ingress-readiness.ts';
import type { IngressReadiness } from '../../objects/ingress/ingress-readiness.ts';
import { formatRejections, type Rejection } from '../../objects/ingress/rejections.ts';
import type { ObjectView } from '../../objects/objects.ts';

interface ServingState {
  readonly taken: ReadonlyMap<number, string>;
  readonly rejections: readonly Rejection[];
  readonly view: ObjectView;
  readonly nodeName: string;
}

const ANSWERS: IngressReadiness = {
  isReady: true,
  reason: 'Answers',
  message: 'this machine serves Ingresses',
};

export function currentStatus({
  taken,
  rejections,
  view,
  nodeName,
}: ServingState): IngressReadiness {
  const readiness = taken.size === 0 ? ANSWERS : readinessWithout(taken);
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
