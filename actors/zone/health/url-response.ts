// The response of the ingress proxy to the one request of `skein why URL`, and what it means. Pure.

import type { Impact } from '../../objects/health/finding.ts';
import { withoutEndSlashes, type HttpRoute } from '../../objects/ingress/http-routes.ts';
import type { ProxyResponse } from '../../objects/ingress/proxy-response.ts';
import type { ObjectView } from '../../objects/objects.ts';
import { editRemedy } from './symptoms/remedies.ts';
import { NEVER, shortened, subjectText, type Problem } from './symptoms/symptom.ts';
import {
  programExplanation,
  routeExplanation,
  type Explanation,
} from './symptoms/traffic-explanations.ts';

export function responseText(response: ProxyResponse): string {
  if ('error' in response) return `no response: ${response.error}`;
  const { status, durationMs = 0, location, certificate } = response;
  const parts = [
    `status ${status}${durationMs >= 1_000 ? ` after ${(durationMs / 1_000).toFixed(1)} s` : ''}`,
    status === 401 && 'so nothing behind the login was tested',
    location && `to ${shortened(location)}`,
    certificate && `certificate: ${certificate.problem}`,
  ];
  return parts.filter(Boolean).join(', ');
}

/** A client error that says nothing about the site's health: it asks for credentials, or for another method. */
const EXPECTED = new Set([401, 405, 407, 415, 426]);

/** Undefined if the response is what a visitor expects. */
export function responseProblem(
  url: URL,
  route: HttpRoute,
  response: ProxyResponse,
  view: ObjectView,
): Problem | undefined {
  const problem = (impact: Impact, what: string, explanation: Explanation): Problem => ({
    rule: 'url-fails',
    impact,
    title: `${url.href} ${what}`,
    ...explanation,
    afterMs: NEVER,
  });
  const {
    owner,
    backends: [backend],
    settings,
  } = route;
  const service =
    backend?.namespace === owner.namespace
      ? view.get('Service', backend.namespace, backend.service)
      : undefined;
  const ofPods = (what: string): Explanation =>
    service === undefined
      ? { why: 'the cause is unknown', remedies: [] }
      : programExplanation(service, what, view);
  if ('error' in response)
    return problem('outage', 'does not respond', { ...ofPods(''), why: response.error });
  const { status, location, certificate } = response;
  if (certificate?.isUntrusted === false)
    return problem('outage', 'has a certificate that browsers refuse', {
      why: certificate.problem,
      remedies: [
        editRemedy(
          `List ${url.hostname} under tls, with a Secret that has a valid certificate for it`,
          owner,
        ),
      ],
    });
  if (
    location !== undefined &&
    URL.canParse(location, url.href) &&
    new URL(location, url).href === url.href
  ) {
    const isOfRoute = (settings.redirect ?? settings.target ?? settings.home) !== undefined;
    return problem(
      'outage',
      'redirects to itself',
      isOfRoute
        ? {
            why: `the redirect of ${subjectText(owner)} also applies to its own target`,
            remedies: [
              editRemedy(
                'Remove the redirect, or give the host that it is meant for an Ingress of its own',
                owner,
              ),
            ],
          }
        : {
            ...ofPods(''),
            why: 'the program redirects: it may not know that the proxy has ended TLS, which the header X-Forwarded-Proto tells it',
          },
    );
  }
  if (status < 400 || EXPECTED.has(status)) return undefined;
  const ofRoute = routeExplanation(route, status);
  if (ofRoute !== undefined) return problem('outage', `answers with ${status}`, ofRoute);
  const prefix = route.path.type === 'prefix' ? withoutEndSlashes(route.path.path) : '';
  if (status === 404 && prefix !== '' && (settings.rewrite ?? settings.target) === undefined) {
    const { why, remedies } = ofPods('404');
    const strip = editRemedy(
      `If the program expects its paths without ${prefix}, strip that: in an Ingress with the path ${prefix}(/|$)(.*) and the annotation rewrite-target: /$2`,
      owner,
    );
    return problem('degraded', 'answers with 404', {
      why: `${why} for ${url.pathname}: ${subjectText(owner)} passes the prefix ${prefix} on`,
      remedies: [strip, ...remedies],
    });
  }
  // The proxy sends these itself if it gets no response from a pod.
  const isOfEither = [502, 503, 504].includes(status);
  const explanation = ofPods(String(status));
  return problem(
    status < 500 ? 'degraded' : 'outage',
    `answers with ${status}`,
    isOfEither
      ? {
          ...explanation,
          why: `either the proxy gets no valid response from a pod, or ${explanation.why}`,
        }
      : explanation,
  );
}
