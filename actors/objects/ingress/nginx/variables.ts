// Parses nginx variables and capture groups in annotation values, such as `https://$host/$1`. Pure.

/** Text whose variables are filled in for each request. A plain string has no variables. */
export type Template = string | readonly (string | { readonly variable: string })[];

export const REQUEST_VARIABLES = [
  'args',
  'best_http_host',
  'binary_remote_addr',
  'content_type',
  'document_uri',
  'escaped_request_uri',
  'host',
  'is_args',
  'pass_access_scheme',
  'pass_port',
  'proxy_add_x_forwarded_for',
  'query_string',
  'remote_addr',
  'remote_port',
  'remote_user',
  'req_id',
  'request_id',
  'request_method',
  'request_uri',
  'scheme',
  'server_name',
  'server_port',
  'ssl_server_name',
  'uri',
] as const;

/** These variables have the same value for all requests of a route. */
export const ROUTE_VARIABLES = [
  'namespace',
  'ingress_name',
  'service_name',
  'service_port',
  'location_path',
] as const;

const NAMED: ReadonlySet<string> = new Set([...REQUEST_VARIABLES, ...ROUTE_VARIABLES]);
/** A capture group has one digit, so `$1a` is the first group and a letter. */
const VARIABLE = /(\$(?:\d|\{\w+\}|\w*))/;

const nameOf = (token: string): string => token.replace(/[${}]/g, '');
const isKnown = (name: string): boolean =>
  NAMED.has(name) || /^([1-9]|(http|cookie|arg)_\w{1,100})$/.test(name);

export const unknownVariables = (text: string): readonly string[] =>
  text.split(VARIABLE).filter((token, i) => i % 2 === 1 && !isKnown(nameOf(token)));

/** Undefined if the text has an unknown variable. */
export function parseTemplate(text: string): Template | undefined {
  if (!text.includes('$')) return text;
  if (unknownVariables(text).length > 0) return undefined;
  return text
    .split(VARIABLE)
    .map((token, i) => (i % 2 === 1 ? { variable: nameOf(token) } : token))
    .filter((part) => part !== '');
}

/** The names of the variables in all templates within a value. */
export function variablesIn(value: unknown): readonly string[] {
  if (typeof value !== 'object' || value === null) return [];
  if ('variable' in value) return [String(value.variable)];
  return [...new Set(Object.values(value).flatMap(variablesIn))];
}
