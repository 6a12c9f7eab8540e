// A real HAProxy on loopback in front of small servers that stand in for pods, and the Ingresses that route to them.

import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { createServer, request } from 'node:http';
import type { IncomingHttpHeaders, IncomingMessage, RequestOptions, Server } from 'node:http';
import { request as requestTls } from 'node:https';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { IngressSpec } from 'kubernetes-types/networking/v1.d.ts';
import { createHaproxy } from '../../../../actors/node/ingress/haproxy/haproxy-http-proxy.ts';
import {
  formatHoldEntry,
  type HoldEntry,
} from '../../../../actors/node/ingress/holds/hold-lines.ts';
import type { WorkerActivity } from '../../../../actors/node/ingress/proxy-activity.ts';
import type { HttpProxy } from '../../../../actors/node/ingress/http-proxy.ts';
import { siteOf, type ProxyServer } from '../../../../actors/node/ingress/proxy-site.ts';
import { trafficSeries } from '../../../../actors/peer/metrics/ingress-series.ts';
import type { MetricFamily } from '../../../../actors/node/metrics/telemetry/peer/metric-family.ts';
import type { IngressConfig } from '../../../../actors/objects/ingress/nginx/zone-config.ts';
import { httpRoutes } from '../../../../actors/objects/ingress/route-table.ts';
import { createSystemClock, type Result } from '../../../../runtime/index.ts';
import type { Issued } from '../../api/certificates.ts';
import { viewOf } from '../../objects/view-of.ts';
import { somePorts } from '../../../some-ports.ts';
import type { TestObject } from '../../../stored-objects.ts';

const HOST = '127.0.0.1';

export interface Answer {
  readonly status: number;
  readonly headers: IncomingHttpHeaders;
  readonly body: string;
}

export interface IngressScene {
  /** Where the proxy works. */
  readonly directory: string;
  readonly httpPort: number;
  readonly httpsPort: number;
  /** Starts a pod of a Service. By default, it answers with its name, and the path and headers that it was asked with. */
  readonly pod: (service: string, server?: Server) => Promise<Server>;
  /** The pod ends once it has answered. */
  readonly endPod: (pod: Server) => void;
  /** Serves these objects, without what the proxy refuses, as the actor does. */
  readonly serve: (...objects: readonly TestObject[]) => Promise<Result<void>>;
  /** From the next `serve` on, the requests to these Services wait. */
  readonly hold: (entries: Readonly<Record<string, HoldEntry>>) => void;
  /** What the workers do in all sections. */
  readonly activity: () => Promise<readonly WorkerActivity[]>;
  /** The zone's settings, from the next `serve` on. */
  readonly configure: (config: IngressConfig) => void;
  /** The names of the objects that were last served in part, each with the part that is missing. */
  readonly rejected: () => readonly string[];
  /** How often the proxy was given a site. */
  readonly rounds: () => number;
  readonly ask: (url: string, options?: RequestOptions & { body?: string }) => Promise<Answer>;
  readonly metrics: () => Promise<readonly MetricFamily[]>;
  /** The proxy of the present peer. */
  readonly proxy: () => HttpProxy;
  /** Calls when the proxy has ended by itself. Returns a function that stops it. */
  readonly onEnd: (ended: () => void) => () => void;
  readonly programProblem: () => string | undefined;
  /** The proxy as a peer has it that starts now. */
  readonly nextPeer: () => void;
  readonly close: () => Promise<void>;
}

export const ingress = (
  name: string,
  spec: IngressSpec,
  annotations: Readonly<Record<string, string>> = {},
): TestObject => ({
  kind: 'Ingress',
  object: { metadata: { name, namespace: 'default', annotations }, spec },
});

/** Adds the prefix of ingress-nginx to the names of annotations. */
export const nginx = (
  settings: Readonly<Record<string, string>>,
): Readonly<Record<string, string>> =>
  Object.fromEntries(
    Object.entries(settings).map(([name, value]) => [`nginx.ingress.kubernetes.io/${name}`, value]),
  );

/** What a pod was asked. */
export interface Echo {
  readonly name: string;
  readonly url: string;
  readonly method: string;
  readonly headers: Readonly<Record<string, string>>;
}

export function echoed({ status, body }: Answer): Echo {
  assert.equal(status, 200, body);
  return JSON.parse(body) as Echo;
}

/** `HOST/PATH` to a Service, by prefix. */
export const leading = (places: Readonly<Record<string, string>>): IngressSpec => ({
  rules: Object.entries(places).map(([url, service]) => {
    const slash = url.indexOf('/');
    const backend = { service: { name: service, port: { number: 80 } } };
    const path = { path: url.slice(slash), pathType: 'ImplementationSpecific', backend };
    return { ...(slash > 0 && { host: url.slice(0, slash) }), http: { paths: [path] } };
  }),
});

export const tlsSecret = (name: string, { certificate, key }: Issued): TestObject => {
  const encoded = (text: string): string => Buffer.from(text).toString('base64');
  const data = { 'tls.crt': encoded(certificate), 'tls.key': encoded(key) };
  return { kind: 'Secret', object: { metadata: { name, namespace: 'default' }, data } };
};

const ourClass: TestObject = {
  kind: 'IngressClass',
  object: { metadata: { name: 'skein' }, spec: { controller: 'skein.dev/ingress' } },
};

export async function createIngressScene(
  own: Issued,
  addresses: readonly string[] = [HOST],
): Promise<IngressScene> {
  const directory = mkdtempSync(join(tmpdir(), 'ingress-'));
  const [httpPort, httpsPort] = (await somePorts(2)) as [number, number];
  const proxyOfPeer = (): HttpProxy =>
    createHaproxy({
      directory,
      addresses: () => addresses,
      ports: { 80: httpPort, 443: httpsPort },
      makeCertificate: () => Promise.resolve(`${own.certificate}\n${own.key}`),
      clock: createSystemClock(),
    });
  const pods = new Map<Server, string>();
  let proxy = proxyOfPeer();
  const refused = new Set<string>();
  const rejected = new Set<string>();
  let rounds = 0;
  let config: IngressConfig = {};
  let held: Readonly<Record<string, HoldEntry>> = {};
  let sections: readonly string[] = [];
  const serversOf = ({ service }: { readonly service: string }): readonly ProxyServer[] =>
    [...pods]
      .filter(([, name]) => name === service)
      .map(([pod]) => ({ address: HOST, port: (pod.address() as AddressInfo).port, weight: 1 }));
  return {
    directory,
    httpPort,
    httpsPort,
    pod: async (service, server = echo(service)) => {
      await new Promise<void>((listening) => server.listen(0, HOST, listening));
      pods.set(server, service);
      return server;
    },
    endPod: (pod) => {
      pods.delete(pod);
      pod.close();
    },
    serve: async (...objects) => {
      const services = [...new Set(pods.values())].map((name): TestObject => ({
        kind: 'Service',
        object: { metadata: { name, namespace: 'default' }, spec: { ports: [{ port: 80 }] } },
      }));
      const routes = httpRoutes(
        viewOf([ourClass, ...services, ...objects]),
        undefined,
        undefined,
        config,
      );
      for (;;) {
        rounds++;
        rejected.clear();
        const site = siteOf(routes, serversOf, {}, refused, (_mark, { owner, part }) => {
          rejected.add(`${owner.name} ${part}`);
        });
        sections = site.sections.map(({ name }) => name);
        const holds = site.sections.flatMap(({ name, service = '' }) => {
          const entry = held[service.replace('default/', '')];
          return entry === undefined ? [] : [[name, formatHoldEntry(entry)] as const];
        });
        const maps = { ...site.maps, holds: Object.fromEntries(holds) };
        const served = await proxy.serve({ ...site, maps });
        const marks = served.ok
          ? []
          : (served.error.details['refused']?.toString().split('\n') ?? []);
        if (marks.every((mark) => refused.has(mark))) return served;
        for (const mark of marks) refused.add(mark);
      }
    },
    hold: (entries) => void (held = entries),
    activity: async () => (await proxy.activity!(sections)) ?? [],
    configure: (next) => void (config = next),
    rejected: () => [...rejected],
    rounds: () => rounds,
    ask: (url, options = {}) => askAt(url, url.startsWith('https') ? httpsPort : httpPort, options),
    metrics: async () => trafficSeries(await proxy.traffic!()),
    proxy: () => proxy,
    onEnd: (ended) => proxy.onEnd(ended),
    programProblem: () => proxy.programProblem!(),
    nextPeer: () => (proxy = proxyOfPeer()),
    close: async () => {
      await proxy.end();
      for (const pod of pods.keys()) {
        (pod as Partial<Server>).closeAllConnections?.();
        pod.close();
      }
      rmSync(directory, { recursive: true, force: true });
    },
  };
}

const echo = (name: string): Server =>
  createServer({ maxHeaderSize: 1 << 20 }, ({ url, headers, method }, response) => {
    response.setHeader('Content-Type', 'application/json');
    response.end(JSON.stringify({ name, url, method, headers }));
  });

function askAt(
  url: string,
  port: number,
  { body, headers, ...options }: RequestOptions & { body?: string },
): Promise<Answer> {
  const { hostname, pathname, search, protocol } = new URL(url);
  const send = protocol === 'https:' ? requestTls : request;
  return new Promise((settle, reject) => {
    const asked = send(
      {
        host: HOST,
        port,
        path: pathname + search,
        servername: hostname,
        rejectUnauthorized: false,
        // Keep-alive connections close when the proxy reloads, and clients reconnect.
        agent: false,
        maxHeaderSize: 1 << 20,
        headers: { host: hostname, ...(headers as Record<string, string>) },
        ...options,
      } as RequestOptions,
      (answer: IncomingMessage) => {
        const chunks: Buffer[] = [];
        answer.on('data', (chunk: Buffer) => chunks.push(chunk));
        answer.on('error', reject);
        answer.on('end', () =>
          settle({
            status: answer.statusCode!,
            headers: answer.headers,
            body: Buffer.concat(chunks).toString(),
          }),
        );
      },
    );
    asked.on('error', reject);
    asked.end(body);
  });
}
