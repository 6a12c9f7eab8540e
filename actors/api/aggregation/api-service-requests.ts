// Serves APIServices: those that users created are stored, and the local ones are computed.

import { isObject } from '../../../runtime/index.ts';
import type { APIService } from '../../kinds/apiregistration/api-service-fields.ts';
import { answerObject, namesOf, presentationOf, type Exchange } from '../exchange.ts';
import type { PresentCatalog } from '../discovery/current-catalog.ts';
import { localApiServices } from './local-api-services.ts';
import { selectionOf } from '../reads/selection.ts';
import { listShape } from '../reads/shapes.ts';
import type { ApiRequest, ApiResponse } from '../request/api-request.ts';
import { decodeObject } from '../request/body.ts';
import { alreadyExists, methodNotAllowed } from '../status.ts';

/** `catalog` lists the resources that this API server serves; `handle` serves the request as for any other kind. */
export async function answerApiServices(
  exchange: Exchange,
  catalog: PresentCatalog,
  handle: (exchange: Exchange) => Promise<ApiResponse>,
): Promise<ApiResponse> {
  const { route, request, gateway } = exchange;
  const { view } = gateway.objects;
  const local = () =>
    localApiServices(
      catalog(),
      view.get('Namespace', '', 'kube-system')?.metadata.creationTimestamp,
    );
  if (route.verb === 'list') return listAll(exchange, local(), handle);
  if (route.verb === 'watch' || route.verb === 'deletecollection') return handle(exchange);
  const name = route.verb === 'create' ? nameIn(request) : route.name;
  const found = local().find(({ metadata }) => metadata?.name === name);
  const isStored = view.get('APIService', '', name) !== undefined;
  if (found === undefined || isStored) return handle(exchange);
  if (route.verb === 'get') return answerObject(exchange, found);
  if (route.verb === 'create') throw alreadyExists(namesOf(exchange), name);
  throw methodNotAllowed(
    `${name} is derived from the APIs that this server serves, and cannot be changed`,
  );
}

function nameIn({ body, headers }: ApiRequest): string {
  const { metadata } = decodeObject(body, headers['content-type']);
  const name = isObject(metadata) ? metadata['name'] : undefined;
  return typeof name === 'string' ? name : '';
}

/** Lists the stored APIServices, then the local ones. The local APIServices appear only on the last page. */
async function listAll(
  asked: Exchange,
  local: readonly APIService[],
  handle: (exchange: Exchange) => Promise<ApiResponse>,
): Promise<ApiResponse> {
  const { request } = asked;
  const isProtobuf = presentationOf(asked).encoding === 'protobuf';
  // Clients that ask for protobuf read JSON as well.
  const headers = isProtobuf ? { ...request.headers, accept: 'application/json' } : request.headers;
  const exchange = { ...asked, request: { ...request, headers } };
  const stored = await handle(exchange);
  if (stored.type !== 'list') return stored;
  const metadata = stored.head['metadata'] as { readonly continue?: string };
  if (metadata.continue !== undefined) return stored;
  const { matches } = selectionOf(exchange);
  const { item } = listShape(
    exchange.definition,
    { resourceVersion: '' },
    presentationOf(exchange),
  );
  const texts = local.filter(matches).map((service) => JSON.stringify(item(service)));
  return { ...stored, texts: [...stored.texts, ...texts] };
}
