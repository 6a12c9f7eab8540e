// Draws the lines and axes of one chart with uPlot.

import type { VNode } from 'preact';
import { useEffect, useRef } from 'preact/hooks';
import uPlot from 'uplot';
import { FORMATS, ticksOf, timesOf, type Chart, type Steps } from '../../application/charts.ts';
import { colourOf, isDark } from './theme.ts';
import type { ChangeMark } from '../../application/change-marks.ts';

export interface Plotted {
  readonly chart: Chart;
  readonly steps: Steps;
  /** For each line of the chart, one value for each step. */
  readonly values: readonly (number | null)[][];
}

interface Props {
  readonly plotted: Plotted;
  readonly marks: readonly ChangeMark[];
  /** Gets the step under the pointer, and undefined when the pointer leaves. */
  readonly onCursor: (step: number | undefined) => void;
}

const DAY_SECONDS = 86_400;
const FONT = '11px system-ui, sans-serif';

const highest = (values: readonly (number | null)[]): number =>
  Math.max(...values.map((value) => value ?? 0));

const timeTexts: uPlot.Axis.DynamicValues = (_plot, times, _axis, _space, interval) =>
  times.map((seconds) =>
    new Date(seconds * 1_000).toLocaleString(
      [],
      interval < DAY_SECONDS
        ? { hour: '2-digit', minute: '2-digit', hourCycle: 'h23' }
        : { month: 'short', day: 'numeric' },
    ),
  );

/** A dotted line for each change, under a triangle. */
function drawMarks(plot: uPlot, marks: readonly ChangeMark[], colour: string): void {
  const { ctx, bbox } = plot;
  const size = 4 * devicePixelRatio;
  ctx.save();
  Object.assign(ctx, { strokeStyle: colour, fillStyle: colour, lineWidth: devicePixelRatio });
  ctx.setLineDash([size / 2, size / 2]);
  for (const { seconds } of marks) {
    const x = Math.round(plot.valToPos(seconds, 'x', true));
    ctx.stroke(new Path2D(`M${x} ${bbox.top}v${bbox.height}`));
    ctx.beginPath();
    ctx.moveTo(x - size, bbox.top - size);
    ctx.lineTo(x + size, bbox.top - size);
    ctx.lineTo(x, bbox.top + size / 2);
    ctx.fill();
  }
  ctx.restore();
}

function optionsOf(box: HTMLElement, { plotted, marks, onCursor }: Props): uPlot.Options {
  const { chart, values } = plotted;
  const ticks = ticksOf(chart.unit, highest(values.flat()));
  const axis = { stroke: colourOf(box, 'soft'), font: FONT, ticks: { show: false } };
  const labels = ticks.map((tick) => (tick === 0 ? '0' : FORMATS[chart.unit](tick)));
  return {
    width: box.clientWidth,
    height: box.clientHeight,
    padding: [8, 20, 0, 0],
    legend: { show: false },
    cursor: { y: false, drag: { x: false, y: false } },
    hooks: {
      setCursor: [({ cursor }) => onCursor(cursor.idx ?? undefined)],
      draw: [(plot) => drawMarks(plot, marks, colourOf(box, 'attention'))],
    },
    scales: { y: { range: [0, ticks.at(-1)!] } },
    axes: [
      { ...axis, size: 24, space: 56, grid: { show: false }, values: timeTexts },
      {
        ...axis,
        size: 68,
        grid: { stroke: colourOf(box, 'line'), width: 1 },
        splits: ticks,
        values: labels,
      },
    ],
    series: [
      {},
      ...chart.lines.map(({ colour, source }, at): uPlot.Series => {
        const stroke = colourOf(box, colour);
        const own = values[at]!;
        // A value between two gaps has no line, so it is drawn as a point.
        const alone = [...own.keys()].filter(
          (i) => own[i] !== null && (own[i - 1] ?? own[i + 1] ?? null) === null,
        );
        return {
          stroke,
          width: at === 0 ? 2 : 1.25,
          points: { show: false, size: 4, fill: stroke, filter: alone },
          ...(at === 0 && { fill: `color-mix(in srgb, ${stroke} 10%, transparent)` }),
          ...(typeof source === 'number' && { dash: [4, 4].map((px) => px * devicePixelRatio) }),
        };
      }),
    ],
  };
}

export function Plot(props: Props): VNode {
  const { chart, steps, values } = props.plotted;
  const box = useRef<HTMLDivElement>(null);
  useEffect(() => {
    const element = box.current!;
    const plot = new uPlot(optionsOf(element, props), [timesOf(steps), ...values], element);
    const sizes = new ResizeObserver(() =>
      plot.setSize({ width: element.clientWidth, height: element.clientHeight }),
    );
    sizes.observe(element);
    return () => {
      sizes.disconnect();
      plot.destroy();
      props.onCursor(undefined);
    };
  }, [props.plotted, JSON.stringify(props.marks), isDark.value]);
  const peak = FORMATS[chart.unit](highest(values[0]!));
  return <div ref={box} role="img" aria-label={`${chart.title}, at most ${peak} in this period`} />;
}
