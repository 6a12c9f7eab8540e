// One watch: the existing objects if asked, then every change, with bookmarks from which it can be resumed.
//
//   initial objects --> initial-events-end --> changes ... bookmarks ... --> end: its time is over, the client
//   (if asked)          bookmark (if asked)                                  is slow, ERROR 410, or the peer stops

import { prefixEnd, type Store } from '../../../consensus/index.ts';
import type { Clock } from '../../../runtime/index.ts';
import type { KubernetesObject } from '../../kinds/kinds.ts';
import { sameJson } from '../../kinds/values/canonical-json.ts';
import type { ApiEvent, EventSink } from '../request/api-request.ts';
import { expired } from '../status.ts';
import { eventFor, type Matches, type ObjectEvent } from './watch-events.ts';

/** The time between two bookmarks of an idle watch. */
const BOOKMARK_INTERVAL_MS = 60_000;

/** How many initial objects are read between two back-pressure checks. */
const INITIAL_BATCH = 50;

export interface WatchPlan {
  /** The prefix of the watched keys. */
  readonly prefix: string;
  /** Changes after this revision are reported. */
  readonly after: number;
  /** The objects at revision `after`, parsed as they are needed. Those that match are sent as ADDED first. */
  readonly initial: Iterable<KubernetesObject> | undefined;
  /** Objects that are not stored, and are compared with their previous state at this interval. */
  readonly computed?:
    | { readonly intervalMs: number; readonly read: () => readonly KubernetesObject[] }
    | undefined;
  /** Whether a bookmark marks the end of the initial objects. */
  readonly marksInitialEnd: boolean;
  readonly bookmarks: boolean;
  /** The watch ends after this time, and the client resumes it from its last revision. */
  readonly lifeMs: number;
  readonly matches: Matches;
  /** Converts an object to the form that the client accepts. `previous` is the object's state before the change. */
  readonly present: (object: KubernetesObject, previous?: KubernetesObject) => unknown;
  /** Makes an object of the watched kind with only these metadata. */
  readonly bookmark: (metadata: NonNullable<KubernetesObject['metadata']>) => KubernetesObject;
}

const INITIAL_END = 'k8s.io/initial-events-end';

/** Returns a function that stops it. */
function watchComputed(
  clock: Clock,
  computed: WatchPlan['computed'],
  report: (event: ObjectEvent) => void,
): () => void {
  if (computed === undefined) return () => undefined;
  const byName = (): Map<string | undefined, KubernetesObject> =>
    new Map(computed.read().map((object) => [object.metadata?.name, object]));
  let known = byName();
  const compare = (): void => {
    timer = clock.setTimer(computed.intervalMs, compare);
    const before = known;
    known = byName();
    for (const [name, object] of before) if (!known.has(name)) report({ type: 'DELETED', object });
    for (const [name, object] of known) {
      if (!before.has(name)) report({ type: 'ADDED', object });
      else if (!sameJson(object, before.get(name))) report({ type: 'MODIFIED', object });
    }
  };
  let timer = clock.setTimer(computed.intervalMs, compare);
  return () => timer.cancel();
}

/** Starts the watch. Returns a function that stops it. */
export function startWatch(
  store: Store,
  clock: Clock,
  plan: WatchPlan,
  sink: EventSink,
): () => void {
  let open = true;
  /** Before all initial objects are sent, a bookmark would be wrong. */
  let following = false;
  let stopStore = (): void => undefined;
  /** All changes up to this revision have been sent. */
  let sent = plan.after;

  const close = (): void => {
    if (!open) return;
    open = false;
    timeoutTimer.cancel();
    bookmarkTimer.cancel();
    stopStore();
    stopComputed();
    sink.end();
  };
  const send = (event: ApiEvent): void => {
    if (open && !sink.event(event)) close();
  };
  const sendObject = ({ type, object, previous }: ObjectEvent): void =>
    send({ type, object: plan.present(object, previous) });
  const sendBookmark = (annotations?: Record<string, string>): void => {
    const resourceVersion = String(sent);
    const metadata = { resourceVersion, ...(annotations === undefined ? {} : { annotations }) };
    send({ type: 'BOOKMARK', object: plan.present(plan.bookmark(metadata)) });
  };

  const follow = (): void => {
    following = true;
    const stop = store.watch(plan.prefix, prefixEnd(plan.prefix), plan.after, {
      events: (revision, changes) => {
        for (const change of changes) {
          const event = eventFor(change, plan.matches);
          if (event !== undefined) sendObject(event);
        }
        sent = revision;
      },
      progress: (revision) => void (sent = revision),
      ended: (reason) => {
        if (reason === 'compacted') {
          const message = `the revision ${sent} has been compacted: list again`;
          send({ type: 'ERROR', object: expired(message).status });
        }
        close();
      },
    });
    if (open) stopStore = stop;
    else stop();
  };

  const sendInitial = async (): Promise<void> => {
    let count = 0;
    for (const object of plan.initial ?? []) {
      if (!open) return;
      if (plan.matches(object)) sendObject({ type: 'ADDED', object });
      if (++count % INITIAL_BATCH === 0) await sink.ready();
    }
    if (count > 0) await sink.ready();
    if (plan.marksInitialEnd) sendBookmark({ [INITIAL_END]: 'true' });
  };

  const onBookmarkTime = (): void => {
    if (following && plan.bookmarks) sendBookmark();
    if (open) bookmarkTimer = clock.setTimer(BOOKMARK_INTERVAL_MS, onBookmarkTime);
  };
  const onTimeout = (): void => {
    if (plan.bookmarks && following) sendBookmark();
    close();
  };
  const stopComputed = watchComputed(clock, plan.computed, ({ type, object }) => {
    // A client resumes from the revision of its last event, which must not be ahead of the stored changes.
    const metadata = { ...object.metadata, resourceVersion: String(sent) };
    if (following) sendObject({ type, object: { ...object, metadata } });
  });
  let bookmarkTimer = clock.setTimer(BOOKMARK_INTERVAL_MS, onBookmarkTime);
  const timeoutTimer = clock.setTimer(plan.lifeMs, onTimeout);

  if (plan.initial === undefined && !plan.marksInitialEnd) follow();
  else {
    sendInitial().then(
      () => {
        if (open) follow();
      },
      () => close(),
    );
  }
  return close;
}
