// Translates a Compose health check into probes. As under Compose, an unhealthy container is not restarted.

import type { Container, Probe } from 'kubernetes-types/core/v1.d.ts';
import { parseWaitMs } from '../../shell/durations.ts';
import type { ComposeHealthcheck, Duration } from '../project.ts';
import type { ServiceContext } from './context.ts';
import { hasClosedPort } from './observations.ts';
import { mainPortOf } from './ports.ts';
import { publishedPorts } from './services.ts';

/** The defaults of Docker. */
const DEFAULTS = { interval: 30, timeout: 30, retries: 3 } as const;
/** The time that a service without a health check has to open its port. */
const LISTEN_TIMEOUT_MS = 120_000;
/** A startup probe that reaches its threshold would restart the container. */
const NEVER = 2 ** 31 - 1;

/** Whole seconds, rounded up. Docker takes zero as unset. */
export function secondsOf(duration: Duration | undefined): number | undefined {
  return Math.ceil((parseWaitMs(duration ?? '0') ?? 0) / 1_000) || undefined;
}

/**
 * The service's settings override those of its image. A published image's check counts only if the project relies on it:
 * a worker often shares the image of a web server, whose check it fails, and Compose deploys it all the same.
 */
function healthcheckOf({ service, images, key, project }: ServiceContext): ComposeHealthcheck {
  const isAwaited = Object.values(project.model.services).some(
    ({ depends_on }) => depends_on?.[key]?.condition === 'service_healthy',
  );
  const isUsed = isAwaited || service.build !== undefined || service.healthcheck !== undefined;
  return { ...(isUsed && images.get(key)?.healthcheck), ...service.healthcheck };
}

function commandOf({ test = [], disable }: ComposeHealthcheck): string[] | undefined {
  const [form, ...words] = test;
  if (disable === true || words.length === 0) return undefined;
  return form === 'CMD-SHELL' ? ['/bin/sh', '-c', ...words] : words;
}

export const hasHealthcheck = (context: ServiceContext): boolean =>
  commandOf(healthcheckOf(context)) !== undefined;

interface Health {
  readonly probes: Pick<Container, 'startupProbe' | 'readinessProbe'>;
  readonly readyTimeoutMs: number;
  /** The probe is of a port that the service need not open. */
  readonly isGuessed?: boolean;
}

/** Of several published ports any may be unused, such as one for HTTPS or a debugger, so none decides. */
function isPortPublished(context: ServiceContext): boolean {
  const { service, extension } = context;
  const tcp = (service.ports ?? []).filter(({ protocol }) => protocol === 'tcp');
  const count = new Set(tcp.map(({ target }) => target)).size;
  if (count === 0 || extension.port !== undefined) return count > 0;
  // A program may listen on its own loopback address for a port that only the Docker host was to reach.
  const isPublic = publishedPorts(context).some((port) => tcp.includes(port));
  return count === 1 && isPublic && !hasClosedPort(context);
}

/** The host and the path at which visitors get a response from the service's main port. */
export function servedUrlOf(context: ServiceContext): string | undefined {
  const { extension, routes } = context;
  const route = routes.find(
    ({ closed, redirect, port }) =>
      (closed ?? redirect) === undefined && (port ?? mainPortOf(context)) === mainPortOf(context),
  );
  const host = extension.host?.[0] ?? route?.host;
  const path = extension.path ?? route?.rewrite ?? route?.path ?? '/';
  if (host === undefined || extension.tls === 'passthrough') return undefined;
  return `${host.replace('*', 'www')}${encodeURI(path)}`;
}

export function healthOf(context: ServiceContext): Health {
  if (context.service.triggers !== undefined)
    return { probes: {}, readyTimeoutMs: LISTEN_TIMEOUT_MS };
  const check = healthcheckOf(context);
  const command = commandOf(check);
  if (command === undefined) {
    const { service, extension } = context;
    const isEmpty =
      service.healthcheck !== undefined && check.test === undefined && check.disable !== true;
    if (isEmpty && context.images.has(context.key))
      context.warn(
        'no-health-check',
        ['healthcheck'],
        'has no `test`, and neither has the image: add one',
      );
    // A new pod must not get requests before it listens.
    const isRouted =
      extension.host !== undefined ||
      context.routes.some((route) => (route.closed ?? route.redirect) === undefined);
    const isServing = isRouted || isPortPublished(context);
    const isDisabled = check.disable === true || check.test?.[0] === 'NONE';
    const port = isServing && !isDisabled ? mainPortOf(context) : undefined;
    const probes =
      port === undefined ? {} : { readinessProbe: { tcpSocket: { port }, periodSeconds: 1 } };
    const isGuessed = port !== undefined && !isRouted && extension.port === undefined;
    return { probes, readyTimeoutMs: LISTEN_TIMEOUT_MS, isGuessed };
  }
  const periodSeconds = secondsOf(check.interval) ?? DEFAULTS.interval;
  const timeoutSeconds = secondsOf(check.timeout) ?? DEFAULTS.timeout;
  const failureThreshold = check.retries || DEFAULTS.retries;
  // A node replaces `$$` in a probe by `$`.
  const words = command.map((word) => word.replaceAll('$$', () => '$$$$'));
  const probe: Probe = { exec: { command: words }, timeoutSeconds };
  const startSeconds = (secondsOf(check.start_period) ?? 0) + periodSeconds * failureThreshold;
  return {
    probes: {
      startupProbe: {
        ...probe,
        periodSeconds: secondsOf(check.start_interval) ?? 1,
        failureThreshold: NEVER,
      },
      readinessProbe: { ...probe, periodSeconds, failureThreshold },
    },
    readyTimeoutMs: (startSeconds + Math.min(timeoutSeconds, periodSeconds)) * 1_000,
  };
}
