// The geometry of the arc that shows a move on the map.

export interface Point {
  readonly x: number;
  readonly y: number;
}

export interface Arc {
  /** An SVG path. */
  readonly path: string;
  /** Points along the arc, for the keyframes of a flight. */
  readonly points: readonly Point[];
}

const STEPS = 16;
/** How far the control point is from the straight line: a part of the distance, up to a limit in pixels. */
const BEND = 0.22;
const BEND_LIMIT = 110;

/** A quadratic curve that bends downwards, where it crosses no names, or sideways between points above each other. */
export function arcBetween(from: Point, to: Point): Arc {
  const dx = to.x - from.x;
  const dy = to.y - from.y;
  const bend = Math.min(BEND, BEND_LIMIT / (Math.hypot(dx, dy) || 1)) * Math.sign(dx || dy);
  const control = { x: from.x + dx / 2 - dy * bend, y: from.y + dy / 2 + dx * bend };
  const points = Array.from({ length: STEPS + 1 }, (_, step) => {
    const t = step / STEPS;
    const along = (axis: keyof Point): number =>
      (1 - t) ** 2 * from[axis] + 2 * t * (1 - t) * control[axis] + t ** 2 * to[axis];
    return { x: along('x'), y: along('y') };
  });
  return { path: `M${from.x} ${from.y}Q${control.x} ${control.y} ${to.x} ${to.y}`, points };
}
