// The public interface of the actor system for the other folders.

export { abortWithin } from './abort-within.ts';
export { createActorSystem } from './actor-system.ts';
export type { Actor, ActorRef, Context, Signal, Supervision } from './actor.ts';
export { formatAddress, parseAddress } from './address.ts';
export type { Address } from './address.ts';
export {
  flushPath,
  flushPathSync,
  replaceFile,
  writeFileAtomic,
  writeFileAtomicSync,
} from './atomic-file.ts';
export { bufferOf } from './buffer-of.ts';
export { untilSharedWakeup, type Clock, type Timer } from './clock.ts';
export type { Dispatcher } from './dispatcher.ts';
export {
  asSkeinError,
  assert,
  failed,
  failedWith,
  isResult,
  ok,
  orUndefined,
  SkeinError,
  unreachable,
  unwrap,
} from './errors.ts';
export type { ErrorCode, Result } from './errors.ts';
export { bypassProxyFor, callExternal, openExternal, withRetries } from './external-http.ts';
export type { ExternalRequest, ExternalTls } from './external-http.ts';
export {
  quoteResponse,
  refusalDetails,
  requestedWaitMs,
  retryAfterMs,
  statusError,
} from './http-errors.ts';
export { createPace } from './pace.ts';
export type { Pace } from './pace.ts';
export { limitHeapGrowth } from './heap-growth.ts';
export { readHttpResponse, sendHttpRequest, startHttpTls, withHttpTimeout } from './http-client.ts';
export type { HttpResponse } from './http-client.ts';
export { createImmediateDispatcher } from './immediate-dispatcher.ts';
export { int64BoundOf, toInt64, withInt64Bounds } from './int64.ts';
export { isObject, mergePatch, ownField, parseJson, setOwnField } from './json.ts';
export { mapConcurrently } from './map-concurrently.ts';
export { checkMsgpack, extendMsgpack, packr, pack, unpack } from './msgpack.ts';
export type { LogFields, Logger, LogLevel } from './log.ts';
export { packageProgram, packageText } from './package-files.ts';
export { untraced } from './processing.ts';
export type { Processing } from './processing.ts';
export { receiverChecksOf, isRef, question } from './protocol.ts';
export type { Carried, Lane, Protocol, Unchecked } from './protocol.ts';
export { PROXY_VARIABLES } from './proxy-settings.ts';
export type { Environment } from './proxy-settings.ts';
export { pick, randomHex, randomUuid, shuffled } from './random.ts';
export type { Random } from './random.ts';
export { loopGroup, spawnLoop, spawnQueue } from './reconcile-loop.ts';
export type {
  LoopDefinition,
  QueueDefinition,
  ReconcileLoop,
  Spawn,
  StepContext,
} from './reconcile-loop.ts';
export { readBuffered } from './read-buffered.ts';
export { hasReason, reasonField } from './refusal-reasons.ts';
export { captureProgram, runProgram } from './run-program.ts';
export type { ProgramOptions } from './run-program.ts';
export { createSeededRandom } from './seeded-random.ts';
export type { SeededRandom } from './seeded-random.ts';
export { guardPort } from './port-guard.ts';
export type { PortGuards } from './port-guard.ts';
export { listProcesses } from './process-list.ts';
export { createSingleFlight } from './single-flight.ts';
export { createTurns } from './take-turns.ts';
export type { TakeTurns } from './take-turns.ts';
export { createStreamLogger } from './stream-logger.ts';
export type { StreamLoggerOptions } from './stream-logger.ts';
export {
  DURATION_UNITS,
  GO_DURATION,
  parseDurationMs,
  parseDurationNs,
  PLAIN_DURATION,
  type DurationDialect,
} from './durations.ts';
export { createSystemClock } from './system-clock.ts';
export { createSystemRandom } from './system-random.ts';
export type { ActorSystem, RemoteResolver } from './system.ts';
export { systemAuthorities } from './system-trust.ts';
export { trusting } from './trust.ts';
export { wait, withTimeout } from './wait.ts';
export { findPasteFault } from './yaml/paste-faults.ts';
export { readJson } from './yaml/json-stream.ts';
export { readYaml, readYamlContent, repeatedKeys } from './yaml/read-yaml.ts';
export { decodeText } from './yaml/text-bytes.ts';
export { isLargeForYaml, writeYaml, yamlPieces } from './yaml/write-yaml.ts';
export { readYamlTrees } from './yaml/yaml-tree.ts';
export type { YamlNode } from './yaml/yaml-tree.ts';
export { duplexOf } from './duplex-of.ts';
