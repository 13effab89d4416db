// A PDF has no mark for struck-out text. It has lines and annotations at the place of the text.

import type { PDFOperatorList, TextItem } from 'unpdf/pdfjs';
import { OPS, Util } from 'unpdf/pdfjs';

type Point = [x: number, y: number];
/** A straight line, in the coordinates of the page. */
export type Line = [Point, Point];

/** What a page draws, apart from its text. */
export interface Drawing {
  lines: Line[];
  shapeCount: number;
  /** In square points. */
  imageArea: number;
  /** The width of each character that the page uses, by font. */
  widths: Map<string, Map<string, number>>;
}

/** How many numbers follow each operator in a path of PDF.js: move, line, cubic curve, quadratic curve and close. */
const operandCounts = [2, 2, 6, 4, 0];
/** In points. A thicker rectangle is a highlight or a background. */
const maxThickness = 4;
/** The distance of a line above the baseline, as a share of the font size, at which it crosses lowercase letters. */
const strikeHeight = { min: 0.12, max: 0.55 };
const words = new Intl.Segmenter('en', { granularity: 'word' });

function transformPoint([x, y]: Point, [a = 1, b = 0, c = 0, d = 1, e = 0, f = 0]: readonly number[]): Point {
  return [a * x + c * y + e, b * x + d * y + f];
}

/** Returns the line through the middle of a flat set of points, such as a thin rectangle. */
export function toLine(points: readonly Point[], maxHeight = maxThickness): Line[] {
  const getRange = (axis: 0 | 1) =>
    points.reduce<Point>(
      ([min, max], point) => [Math.min(min, point[axis]), Math.max(max, point[axis])],
      [Infinity, -Infinity],
    );
  const [[left, right], [bottom, top]] = [getRange(0), getRange(1)];
  const [x, y] = [(left + right) / 2, (bottom + top) / 2];
  if (top - bottom <= maxHeight)
    return [
      [
        [left, y],
        [right, y],
      ],
    ];
  return right - left <= maxThickness
    ? [
        [
          [x, bottom],
          [x, top],
        ],
      ]
    : [];
}

function splitPath(path: ArrayLike<number>, matrix: readonly number[]): Point[][] {
  const shapes: Point[][] = [];
  for (let index = 0; index < path.length;) {
    const operator = path[index] ?? 0;
    index += 1 + (operandCounts[operator] ?? 0);
    if (operator === 0) shapes.push([]);
    if (operandCounts[operator])
      shapes.at(-1)?.push(transformPoint([path[index - 2] ?? 0, path[index - 1] ?? 0], matrix));
  }
  return shapes;
}

/** Reads the operators of a page. */
export function readDrawing({ fnArray, argsArray }: PDFOperatorList): Drawing {
  const drawing: Drawing = { lines: [], shapeCount: 0, imageArea: 0, widths: new Map() };
  let state = { matrix: [1, 0, 0, 1, 0, 0], font: '' };
  const saved: (typeof state)[] = [];
  for (const [index, operator] of fnArray.entries()) {
    const operands = argsArray[index];
    if (operator === OPS.save || operator === OPS.paintFormXObjectBegin) saved.push({ ...state });
    if (operator === OPS.restore || operator === OPS.paintFormXObjectEnd) state = saved.pop() ?? state;
    if (operator === OPS.paintFormXObjectBegin && operands[0]) state.matrix = Util.transform(state.matrix, operands[0]);
    if (operator === OPS.setFont) [state.font] = operands;
    if (operator === OPS.transform) {
      state.matrix = Util.transform(state.matrix, operands);
      // Images are not decoded, so only their placement remains. It scales a square of one point to the image's size.
      const [a = 0, b = 0, c = 0, d = 0] = state.matrix;
      const area = Math.abs(a * d - b * c);
      if (area > 1000) drawing.imageArea += area;
    }
    if (operator === OPS.constructPath && operands[0] !== OPS.endPath) {
      for (const shape of splitPath(operands[1][0] ?? [], state.matrix)) {
        drawing.shapeCount++;
        drawing.lines.push(...toLine(shape));
      }
    }
    if (operator === OPS.showText) {
      const widths = drawing.widths.get(state.font) ?? new Map<string, number>();
      drawing.widths.set(state.font, widths);
      for (const glyph of operands[0]) if (glyph?.unicode) widths.set(glyph.unicode, glyph.width);
    }
  }
  return drawing;
}

/** Returns the stretch of a line that crosses an item, in points from the start of the item. */
export function findCrossing({ transform, width }: TextItem, line: Line): Point | undefined {
  const inverse = Util.inverseTransform(transform);
  const [[x1, y1], [x2, y2]] = [transformPoint(line[0], inverse), transformPoint(line[1], inverse)];
  if (Math.min(y1, y2) < strikeHeight.min || Math.max(y1, y2) > strikeHeight.max) return undefined;
  const scale = Math.hypot(transform[0], transform[1]);
  const [start, end] = [Math.max(0, Math.min(x1, x2) * scale), Math.min(width, Math.max(x1, x2) * scale)];
  return end > start ? [start, end] : undefined;
}

/** Returns the text of each item without the words that a line crosses. */
export function removeStruckWords(items: readonly TextItem[], { lines, widths }: Drawing): string[] {
  const crossings = items.map((): Point[] => []);
  for (const line of lines) {
    const found = items.map((item) => (item.str === '' ? undefined : findCrossing(item, line)));
    const covered = found.reduce((sum, [start, end] = [0, 0]) => sum + end - start, 0);
    // A line that is mostly outside the text is part of a table or a diagram.
    if (covered < Math.hypot(line[1][0] - line[0][0], line[1][1] - line[0][1]) / 2) continue;
    for (const [index, crossing] of found.entries()) if (crossing) crossings[index]?.push(crossing);
  }
  return items.map((item, index) => removeWords(item, crossings[index] ?? [], widths.get(item.fontName)));
}

/** PDF.js gives only the width of a whole item, so the widths of the characters locate its words. */
function removeWords({ str, width, dir }: TextItem, crossings: Point[], widths = new Map<string, number>()): string {
  if (crossings.length === 0) return str;
  const measure = (text: string) =>
    [...text].reduce((sum, letter) => sum + (widths.get(letter) ?? (letter === ' ' ? 280 : 500)), 0);
  const scale = width / measure(str);
  let offset = 0;
  return Array.from(words.segment(str), ({ segment }) => {
    const length = measure(segment) * scale;
    const start = dir === 'rtl' ? width - offset - length : offset;
    offset += length;
    const covered = crossings.reduce(
      (sum, [from, to]) => sum + Math.max(0, Math.min(to, start + length) - Math.max(from, start)),
      0,
    );
    return covered > length / 2 && segment.trim() !== '' ? '' : segment;
  }).join('');
}
