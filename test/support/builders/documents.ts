// Writes small files in the formats of pages.
import { strToU8, zipSync } from 'fflate';

const namespaces = [
  'xmlns:w="http://schemas.openxmlformats.org/wordprocessingml/2006/main"',
  'xmlns:v="urn:schemas-microsoft-com:vml"',
  'xmlns:m="http://schemas.openxmlformats.org/officeDocument/2006/math"',
].join(' ');

/** Builds a Word document from the content of its parts, by the name of each part's root element. */
export function buildDocx({ body, ...others }: { body: string } & Record<string, string>) {
  const parts = Object.entries({ document: `<w:body>${body}</w:body>`, ...others }).map(([root, content]) => [
    `word/${root === 'hdr' ? 'header1' : root}.xml`,
    strToU8(`<?xml version="1.0"?><w:${root} ${namespaces}>${content}</w:${root}>`),
  ]);
  return zipSync({ '[Content_Types].xml': strToU8('<Types/>'), ...Object.fromEntries(parts) });
}

/** Builds a page as Confluence's "Export to Word" writes it. */
export function buildMhtml(html: string | Buffer, contentType = 'text/html; charset=UTF-8'): string {
  const quoted = Buffer.from(html)
    .toString('latin1')
    .replace(/.{1,24}/gs, (line) => {
      const bytes = line.replace(
        /[^!-<>-~]/g,
        (byte) => `=${Buffer.from(byte, 'latin1').toString('hex').toUpperCase()}`,
      );
      return `${bytes}=\r\n`;
    });
  return [
    'Date: Mon, 4 Jan 2027 10:00:00 +0000 (UTC)\r\nSubject: Exported From Confluence\r\nMIME-Version: 1.0',
    'Content-Type: multipart/related;\r\n\tboundary="----=_Part_1"\r\n',
    `------=_Part_1\r\nContent-Type: ${contentType}\r\nContent-Transfer-Encoding: quoted-printable\r\n\r\n${quoted}`,
    '------=_Part_1\r\nContent-Type: application/octet-stream\r\nContent-Transfer-Encoding: base64\r\n\r\niVBORw0KGgo=',
    '------=_Part_1--\r\n',
  ].join('\r\n');
}

const getGlyphWidth = (code: number): number => 300 + (code % 7) * 80;

/** Returns the width in points of ASCII text in the font `/F` of `buildPdf`. */
export const measurePdfText = (text: string, size: number): number =>
  (Buffer.from(text).reduce((sum, code) => sum + getGlyphWidth(code), 0) * size) / 1000;

/** Builds a PDF. A page's operators can use the font `/F`, the Japanese font `/J` and the image `/I`. */
export function buildPdf(pages: readonly { operators: string; annotations?: string }[], trailer = ''): Buffer {
  const stream = (content: string, keys = '') => `<<${keys}/Length ${content.length}>>\nstream\n${content}\nendstream`;
  const widths = Array.from({ length: 128 }, (_, code) => getGlyphWidth(code)).join(' ');
  const japanese = '/BaseFont/HeiseiMin-W3/CIDSystemInfo<</Registry(Adobe)/Ordering(Japan1)/Supplement 2>>';
  const objects = [
    '<</Type/Catalog/Pages 2 0 R>>',
    `<</Type/Pages/Count ${pages.length}/Kids[${pages.map((_, n) => `${6 + 2 * n} 0 R`).join(' ')}]>>`,
    `<</Type/Font/Subtype/Type1/BaseFont/Helvetica/Encoding/WinAnsiEncoding/FirstChar 0/LastChar 127/Widths[${widths}]/FontDescriptor<</FontName/Helvetica/Flags 32>>>>`,
    `<</Type/Font/Subtype/Type0/Encoding/UniJIS-UCS2-H/DescendantFonts[<</Type/Font/Subtype/CIDFontType0${japanese}/FontDescriptor<</FontName/HeiseiMin-W3/Flags 4>>>>]>>`,
    stream('abcd', '/Subtype/Image/Width 2/Height 2/ColorSpace/DeviceGray/BitsPerComponent 8'),
    ...pages.flatMap(({ operators, annotations = '' }, n) => [
      `<</Type/Page/Parent 2 0 R/MediaBox[0 0 600 800]/Resources<</Font<</F 3 0 R/J 4 0 R>>/XObject<</I 5 0 R>>>>/Contents ${7 + 2 * n} 0 R/Annots[${annotations}]>>`,
      stream(operators),
    ]),
  ];
  let file = '%PDF-1.4\n';
  let index = `xref\n0 ${objects.length + 1}\n0000000000 65535 f \n`;
  for (const [n, object] of objects.entries()) {
    index += `${String(file.length).padStart(10, '0')} 00000 n \n`;
    file += `${n + 1} 0 obj\n${object}\nendobj\n`;
  }
  return Buffer.from(
    `${file}${index}trailer\n<</Size ${objects.length + 1}/Root 1 0 R${trailer}>>\nstartxref\n${file.length}\n%%EOF`,
  );
}
