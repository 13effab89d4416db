import { AnnotationMode, getDocument, PasswordException, type PDFPageProxy } from 'unpdf/pdfjs';
import { invalidFile } from '../../document.ts';
import type { HtmlPage } from '../html.ts';
import { findCrossing, type Line, readDrawing, removeStruckWords, toLine } from './drawing.ts';
import { formatLines, joinItems, type TextLine } from './text.ts';

/** The fields of an annotation of PDF.js that are used here. */
interface Annotation {
  subtype: string;
  rect: number[];
  quadPoints?: Float32Array | null;
  url?: string;
  hidden?: boolean;
  fieldType?: string;
  fieldValue?: string | string[] | null;
  contentsObj?: { str: string };
}

const maxPages = 1000;
/** A page that is mostly an image and has less text than this is a scan, perhaps with a stamp or a page number. */
const minCharacters = 120;
/** A page without text that has more shapes than this may show letters as outlines. */
const maxBlankShapes = 20;

const problems = {
  scanned: (pages: string) =>
    `There is no text on ${pages}, only a scan or an image. Run text recognition (OCR), or add the original document.`,
  font: (pages: string) =>
    `Text on ${pages} was not read, because its font does not name its characters. Add the original document.`,
  damaged: (pages: string) => `The PDF is damaged on ${pages}. Export it again.`,
};
type Problem = keyof typeof problems;

/**
 * Converts a PDF. Font sizes identify its headings, and monospace fonts its code.
 *
 * @throws MendgateError `InvalidInput` if it needs a password or has too many pages.
 */
export async function convertPdf(bytes: Buffer): Promise<HtmlPage> {
  const failures: { page: number; problem: Problem }[] = [];
  let page = 0;
  const task = getDocument({
    data: new Uint8Array(bytes),
    verbosity: 0,
    maxImageSize: 0,
    useSystemFonts: true,
    disableFontFace: true,
    useWasm: false,
    // PDF.js requests the character maps of some Asian fonts, which are not bundled. It then skips their text.
    BinaryDataFactory: class {
      fetch({ kind }: { kind: string }): never {
        if (kind === 'cMapUrl') failures.push({ page, problem: 'font' });
        throw new Error('not bundled');
      }
    },
  });
  try {
    const pdf = await task.promise.catch((error) => {
      if (error instanceof PasswordException) throw invalidFile('The PDF is encrypted', 'Save it without a password.');
      throw error;
    });
    if (pdf.numPages > maxPages) throw invalidFile(`The PDF exceeds the limit of ${maxPages} pages`, 'Split it.');
    const pages: TextLine[][] = [];
    for (page = 1; page <= pdf.numPages; page++) {
      const { lines, problem } = await pdf
        .getPage(page)
        .then(readPdfPage)
        .catch(() => ({ lines: [], problem: 'damaged' as const }));
      pages.push(lines);
      if (problem !== undefined) failures.push({ page, problem });
    }
    const omissions = [...Map.groupBy(failures, ({ problem }) => problem)].map(([problem, found]) =>
      problems[problem](formatPages(new Set(found.map((failure) => failure.page)))),
    );
    return { html: formatLines(pages.flat()), omissions };
  } finally {
    await task.destroy();
  }
}

/** Formats ascending numbers, as in "pages 1-3, 7". */
function formatPages(pages: ReadonlySet<number>): string {
  const starts = [...pages].filter((page) => !pages.has(page - 1));
  const ends = [...pages].filter((page) => !pages.has(page + 1));
  const ranges = starts.map((start, index) => (start === ends[index] ? start : `${start}-${ends[index]}`));
  return `${pages.size === 1 ? 'page' : 'pages'} ${ranges.slice(0, 20).join(', ')}${ranges.length > 20 ? ' and more' : ''}`;
}

/** Returns the lines through the middle of the text that an annotation covers. */
function listMiddleLines({ rect, quadPoints }: Annotation): Line[] {
  const boxes = quadPoints
    ? Array.from({ length: quadPoints.length / 8 }, (_, n) => quadPoints.subarray(n * 8 + 2))
    : [rect];
  return boxes.flatMap(([x1 = 0, y1 = 0, x2 = 0, y2 = 0]) =>
    toLine(
      [
        [x1, y1],
        [x2, y2],
      ],
      Number.POSITIVE_INFINITY,
    ),
  );
}

async function readPdfPage(page: PDFPageProxy): Promise<{ lines: TextLine[]; problem: Problem | undefined }> {
  const drawing = readDrawing(await page.getOperatorList({ annotationMode: AnnotationMode.DISABLE }));
  const { items: content, styles } = await page.getTextContent();
  const annotations = ((await page.getAnnotations()) as Annotation[]).filter(({ hidden }) => !hidden);
  page.cleanup();
  const items = content.filter((item) => 'str' in item);
  const marks = annotations.filter(({ subtype }) => /^(StrikeOut|Redact|Line|Ink)$/.test(subtype));
  const texts = removeStruckWords(items, { ...drawing, lines: [...drawing.lines, ...marks.flatMap(listMiddleLines)] });
  const pageText = items.map(({ str }) => str).join('');
  const links = annotations.filter(({ url }) => url && !pageText.includes(url.replace(/^\w+:\/*|\/$/g, '')));
  for (const [url, areas] of Map.groupBy(links, (link) => link.url)) {
    const lines = areas.flatMap(listMiddleLines);
    const index = items.findLastIndex((item, n) => texts[n]?.trim() && lines.some((line) => findCrossing(item, line)));
    if (index >= 0) texts[index] += ` (${url})`;
  }
  const lines = joinItems(items, texts, ({ fontName }) => styles[fontName]?.fontFamily === 'monospace');
  for (const text of annotations.flatMap(getAnnotationText))
    lines.push({ text, size: 0, left: 0, right: 0, baseline: 0, isCode: false, isStruck: false });

  const [left = 0, bottom = 0, right = 0, top = 0] = page.view;
  const imageShare = drawing.imageArea / ((right - left) * (top - bottom));
  const unnamed = pageText.match(/[\p{Cc}\p{Co}\ufffd]/gu)?.length ?? 0;
  if (unnamed > Math.max(10, pageText.length / 5)) return { lines: [], problem: 'font' };
  const isScanned =
    lines.length === 0
      ? imageShare > 0.05 || drawing.shapeCount > maxBlankShapes
      : imageShare > 0.7 && pageText.length < minCharacters;
  return { lines, problem: isScanned ? 'scanned' : undefined };
}

/** Returns the text that an annotation shows on the page. A comment in a note is not part of the page. */
function getAnnotationText({ subtype, contentsObj, fieldType, fieldValue }: Annotation): string | string[] {
  if (subtype === 'FreeText') return contentsObj?.str || [];
  return ((fieldType === 'Tx' || fieldType === 'Ch') && fieldValue) || [];
}
