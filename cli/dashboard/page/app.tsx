// The frame around all pages: the user, the current route, and whether the data is still live.

import type { VNode } from 'preact';
import { signal } from '@preact/signals';
import { useEffect, useState } from 'preact/hooks';
import { idOf } from '../objects.ts';
import { parseRoute } from '../route.ts';
import { findPerson, openCluster, type Cluster } from './cluster.ts';
import { ActionBar } from './actions.tsx';
import { AddDevice } from './add-device.tsx';
import { lazy } from './application/lazy.ts';
import { Keys } from './keys.tsx';
import { ApplicationsPage } from './applications.tsx';
import { Geese } from './marks.tsx';
import { Navigation } from './navigation.tsx';
import { NowPage } from './now.tsx';
import { ObjectPage } from './object.tsx';
import { onDemand } from './on-demand.tsx';
import { OtherPeers } from './other-peers.tsx';
import { Heading, Words } from './parts.tsx';
import { credential, isLocal, keepToken, token } from './session.ts';
import { SignIn } from './sign-in.tsx';
import { WorkloadsPage } from './workloads.tsx';
import { userText } from '../../../actors/objects/history/change.ts';

const route = signal(parseRoute(location.hash));
addEventListener('hashchange', () => {
  const next = parseRoute(location.hash);
  // Typing in a search field changes the route, but must not scroll.
  if (next.page !== route.value.page) scrollTo(0, 0);
  route.value = next;
});

const ApplicationPage = lazy(
  async () => (await import('./application/application-page.tsx')).ApplicationPage,
);
const WorkloadPage = lazy(
  async () => (await import('./application/workload-page.tsx')).WorkloadPage,
);
const LogsPage = onDemand(async () => (await import('./logs.tsx')).LogsPage);
const MapPage = onDemand(async () => (await import('./map/map-page.tsx')).MapPage);
const AboutPage = onDemand(async () => (await import('./resources/about.tsx')).AboutPage);
const ListPage = onDemand(async () => (await import('./resources/lists.tsx')).ListPage);

function Page({ cluster }: { cluster: Cluster }): VNode {
  const shown = route.value;
  switch (shown.page) {
    case 'now':
      return <NowPage cluster={cluster} />;
    case 'applications':
      return <ApplicationsPage cluster={cluster} />;
    case 'workloads':
      return <WorkloadsPage cluster={cluster} find={shown.find} />;
    case 'workload':
      return <WorkloadPage key={shown.id} cluster={cluster} id={shown.id} query={shown.query} />;
    case 'application':
      return <ApplicationPage key={shown.id} cluster={cluster} id={shown.id} query={shown.query} />;
    case 'map':
      return <MapPage cluster={cluster} />;
    case 'about':
      return (
        <AboutPage
          key={idOf(shown.subject)}
          cluster={cluster}
          subject={shown.subject}
          query={shown.query}
        />
      );
    case 'machines':
    case 'services':
    case 'storage':
    case 'jobs':
    case 'alerts':
      return <ListPage key={shown.page} cluster={cluster} page={shown.page} />;
    case 'logs':
      return <LogsPage typed={shown.typed} since={shown.since} />;
    case 'object':
      return <ObjectPage path={shown.path} query={shown.query} />;
    case 'nowhere':
      return (
        <section>
          <Heading>There is no such page</Heading>
          <p>
            <a href="#/">Go to the overview</a>
          </p>
        </section>
      );
  }
}

function Frame({ cluster }: { cluster: Cluster }): VNode {
  const { sentence } = cluster.overview.value.verdict;
  const { name } = cluster.person;
  // The map draws an unreachable zone itself.
  const drawsZones = route.value.page === 'map' && cluster.zones.value.length > 0;
  const missingZones = cluster.missingZones.value.filter(
    (text) => !drawsZones || !text.includes(' is unreachable'),
  );
  const isLost = cluster.state.value === 'lost';
  useEffect(() => {
    document.title = cluster.isKnown.value ? `${sentence} · Skein` : 'Skein';
  });
  return (
    <>
      <header>
        <a class="brand" href="#/" aria-label="Skein">
          <Geese /> skein
        </a>
        <Navigation route={route.value} hasMachines={cluster.machines.value.length > 0} />
        <p class="person">
          <span title={name}>{userText(name)}</span>
          <AddDevice />
          {!isLocal && token.value !== '' && (
            <button type="button" onClick={() => keepToken('')}>
              Sign out
            </button>
          )}
        </p>
      </header>
      {isLost && (
        <p class="lost" role="alert">
          {isLocal ? 'No peer responds.' : 'This peer does not respond.'}
          {cluster.isKnown.value && ' The data shown may be stale.'} Retrying…
        </p>
      )}
      <OtherPeers isLost={isLost} />
      {missingZones.map((text) => (
        <p key={text} class="lost" role="status">
          Pods are missing here, because <Words text={text} />.
        </p>
      ))}
      <main>
        <Page cluster={cluster} />
      </main>
      <ActionBar />
      <Keys />
    </>
  );
}

type Entry = 'asking' | 'unknown' | { readonly cluster: Cluster } | { readonly trouble: string };

export function App(): VNode {
  const [entry, setEntry] = useState<Entry>('asking');
  const given = credential.value;
  useEffect(() => {
    const left = new AbortController();
    findPerson().then(
      (person) => {
        if (left.signal.aborted) return;
        if (person === undefined) setEntry('unknown');
        else setEntry({ cluster: openCluster(person, left.signal) });
      },
      (error: unknown) => left.signal.aborted || setEntry({ trouble: (error as Error).message }),
    );
    return () => left.abort();
  }, [given]);
  if (entry === 'unknown') return <SignIn wasRefused={given !== ''} />;
  if (entry === 'asking') return <main aria-busy="true" />;
  if ('cluster' in entry) return <Frame cluster={entry.cluster} />;
  return (
    <main>
      <h1>The cluster does not respond</h1>
      <p role="alert">{entry.trouble}</p>
      <button type="button" onClick={() => location.reload()}>
        Try again
      </button>
    </main>
  );
}
