// Draws each move on the map as an arc, along which the replacement flies from the place of the pod that it replaces.

import type { VNode } from 'preact';
import { useEffect, useLayoutEffect, useRef } from 'preact/hooks';
import { arcBetween, type Point } from '../../map/arcs.ts';
import { placeOf, type MapPod } from '../../map/cluster-map.ts';
import type { PodMove } from '../../map/pod-moves.ts';

const ARCS_LIMIT = 40;
const FLIGHT: KeyframeAnimationOptions = {
  duration: 1_600,
  easing: 'ease-in-out',
  fill: 'backwards',
};
/** Pods that move together take off one after the other. */
const STAGGER_MS = 90;

/** The pod, or else its machine or zone, whichever the map draws. */
function elementOf(map: Element, pod: MapPod): HTMLElement | null {
  const find = (name: string, value: string): HTMLElement | null =>
    map.querySelector(`[data-${name}="${CSS.escape(value)}"]`);
  return find('pod', pod.uid) ?? find('place', placeOf(pod)) ?? find('zone', pod.zone);
}

/** The middle of the element's bottom edge. Offsets ignore the transform of a pod in flight. */
const anchorOf = (element: HTMLElement): Point => ({
  x: element.offsetLeft + element.offsetWidth / 2,
  y: element.offsetTop + element.offsetHeight,
});

function fly(pod: HTMLElement, arc: Element, points: readonly Point[], delay: number): void {
  const end = points.at(-1)!;
  const frames = points.map(({ x, y }) => ({
    transform: `translate(${x - end.x}px, ${y - end.y}px)`,
  }));
  if (pod.dataset['pod'] !== undefined) pod.animate(frames, { ...FLIGHT, delay });
  arc.animate({ strokeDashoffset: [1, 0] }, { ...FLIGHT, delay });
}

interface FlightsProps {
  readonly moves: readonly PodMove[];
  readonly hueOf: (pod: MapPod) => string;
}

/** Must be a child of the positioned element that contains the pods. */
export function Flights({ moves, hueOf }: FlightsProps): VNode {
  const svg = useRef<SVGSVGElement>(null);
  const flown = useRef(new WeakSet<PodMove>()).current;
  const shown = moves.slice(-ARCS_LIMIT);
  const draw = (): void => {
    const map = svg.current!.parentElement!;
    const isCalm = matchMedia('(prefers-reduced-motion: reduce)').matches;
    let delayMs = 0;
    for (const [at, move] of shown.entries()) {
      const arc = svg.current!.children[at]!;
      const from = elementOf(map, move.from);
      const to = elementOf(map, move.to);
      const curve = from && to && arcBetween(anchorOf(from), anchorOf(to));
      arc.setAttribute('d', curve?.path ?? '');
      if (curve && !flown.has(move) && !isCalm) fly(to, arc, curve.points, (delayMs += STAGGER_MS));
      flown.add(move);
    }
  };
  useLayoutEffect(draw);
  useEffect(() => {
    const resizes = new ResizeObserver(draw);
    resizes.observe(svg.current!);
    return () => resizes.disconnect();
  });
  return (
    <svg ref={svg} class="flights" aria-hidden="true">
      {shown.map(({ to }) => (
        <path key={to.uid} class={hueOf(to)} pathLength={1} marker-end="url(#arrow)" />
      ))}
      <marker
        id="arrow"
        viewBox="0 0 6 6"
        refX="6"
        refY="3"
        markerWidth="5"
        markerHeight="5"
        orient="auto"
      >
        <polygon points="0,0 6,3 0,6" fill="context-stroke" />
      </marker>
    </svg>
  );
}
