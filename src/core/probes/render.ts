import escapeHtml from 'escape-html';
import Mustache from 'mustache';
import { type ProbeReport, ProbeStatus } from '../../contracts/probes/report.ts';
import { formatFix, formatProbeKind, formatSummary, listIssueFacts } from '../../views/probes/report.ts';
import type { ProbeRun } from './run-probes.ts';

const style = `
:root { color-scheme: light dark; --line: light-dark(#d8dee4, #39414b); --muted: light-dark(#57606a, #a2adb9); }
body { font: 15px/1.5 system-ui, sans-serif; max-width: 66rem; margin: 2rem auto; padding: 0 1rem; overflow-wrap: anywhere; }
h1, h3 { margin: 0; } h2 { margin-top: 2rem; } h4 { margin-bottom: 0; }
small, dt, thead, figcaption { color: var(--muted); }
article { border: 1px solid var(--line); border-radius: 8px; padding: 1rem 1.25rem; margin: 1rem 0; }
dl { display: grid; grid-template-columns: max-content 1fr; gap: .2rem 1.25rem; } dd, figure { margin: 0; }
pre { background: light-dark(#f6f8fa, #20252c); padding: .75rem; font-size: 13px; white-space: pre-wrap; }
img { width: 30rem; max-width: 100%; border: 1px solid var(--line); }
.scroll { overflow-x: auto; } .gallery { display: flex; flex-wrap: wrap; gap: 1rem; }
table { border-collapse: collapse; width: 100%; min-width: 44rem; } tbody { border-top: 1px solid var(--line); }
th, td { text-align: left; vertical-align: top; padding: .3rem 1rem .3rem 0; } th, td[class] { white-space: nowrap; }
.time { text-align: right; } .unknown { color: var(--muted); } .failed { color: light-dark(#c21f2c, #ff8b83); }
.degraded { color: light-dark(#8a5c00, #e3b341); } .healthy { color: light-dark(#1a7434, #56d364); }`;

const figure = `<figure><img alt="Screenshot of {{target}}" src="data:image/png;base64,{{png}}"><figcaption>{{target}}</figcaption></figure>`;

const html = `<!doctype html>
<html lang="en">
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<meta http-equiv="Content-Security-Policy" content="default-src 'none'; img-src data:; style-src 'unsafe-inline'">
<title>Probe report: {{manifest}}</title>
<style>${style}</style>
<main>
<h1>Probe report: {{manifest}}</h1>
<p><strong>{{headline}}</strong><br><small>{{time}} · report {{id}}{{#enhanced}}, based on {{baseReport}}{{/enhanced}}</small></p>
{{#enhanced.notes}}<p class="degraded">{{.}}</p>{{/enhanced.notes}}
<h2>Issues</h2>
{{^issues}}<p>No issues found.</p>{{/issues}}
{{#issues}}
<article>
<h3 class="{{status}}">{{rank}}. {{service}}: {{cause.title}}</h3>
<dl>{{#facts}}<dt>{{label}}</dt><dd>{{text}}</dd>{{/facts}}</dl>
{{#logExcerpt.length}}<pre>{{#logExcerpt}}{{.}}&#10;{{/logExcerpt}}</pre>{{/logExcerpt.length}}
{{#screenshots}}${figure}{{/screenshots}}
{{#fixes.length}}<h4>Fixes</h4><ol>{{#fixes}}<li>{{label}}<br><small>{{reasoning}}</small></li>{{/fixes}}</ol>{{/fixes.length}}
</article>
{{/issues}}
<h2>Services</h2>
<div class="scroll" tabindex="0"><table>
<thead><tr><th>Service</th><th>Probe</th><th>Status</th><th>Result</th><th class="time">Time</th></tr></thead>
{{#services}}
<tbody>{{#probes}}<tr>
{{#isFirst}}<th scope="rowgroup" rowspan="{{probes.length}}">{{name}}</th>{{/isFirst}}
<td><small>{{kind}}</small> {{target}}</td><td class="{{status}}">{{status}}</td>
<td>{{message}}{{#hint}}<br><small>{{hint}}</small>{{/hint}}</td><td class="time">{{latencyMs}} ms</td>
</tr>{{/probes}}</tbody>
{{/services}}
</table></div>
{{#gallery.length}}<h2>Screenshots</h2><div class="gallery">{{#gallery}}${figure}{{/gallery}}</div>{{/gallery.length}}
</main>
</html>
`;

// Log lines are indented instead of fenced, so that they cannot end the code block.
const markdown = `# Probe report: {{manifest}}

**{{headline}}** ({{time}}, report {{id}}{{#enhanced}}, based on {{baseReport}}{{/enhanced}})

{{#enhanced.notes}}
> {{.}}

{{/enhanced.notes}}
{{#issues}}
## {{rank}}. {{service}}: {{cause.title}}

{{#facts}}
- **{{label}}:** {{text}}
{{/facts}}
{{#fixes}}
- **Fix:** {{label}}. {{reasoning}}
{{/fixes}}
{{#attachments}}
- **File:** [{{.}}]({{.}})
{{/attachments}}

{{#logExcerpt.length}}
Last output:

{{#logExcerpt}}
    {{{.}}}
{{/logExcerpt}}

{{/logExcerpt.length}}
{{/issues}}
## Services

| Service | Probe | Status | Result | Time |
| --- | --- | --- | --- | ---: |
{{#services}}
{{#probes}}
| {{name}} | {{kind}} {{target}} | {{status}} | {{message}}{{#hint}}. {{hint}}{{/hint}} | {{latencyMs}} ms |
{{/probes}}
{{/services}}
`;

/** Renders a report as one HTML file with embedded screenshots. It has no scripts and loads nothing. */
export function renderHtmlReport({ report, attachments }: ProbeRun): string {
  const screenshots = report.services
    .flatMap(({ probes }) => probes)
    .flatMap(({ screenshot = '', target }) => {
      const bytes = attachments.get(screenshot);
      return bytes ? { file: screenshot, target, png: Buffer.from(bytes).toString('base64') } : [];
    });
  const view = buildView(report);
  const issues = view.issues.map((issue) => ({
    ...issue,
    screenshots: screenshots.filter(({ file }) => issue.attachments.includes(file)),
  }));
  const gallery = screenshots.filter((screenshot) => !issues.some((issue) => issue.screenshots.includes(screenshot)));
  return Mustache.render(html, { ...view, issues, gallery }, {}, { escape: escapeHtml });
}

/** Renders a report as Markdown. Attachments are linked by file name. */
export const renderMarkdownReport = (report: ProbeReport): string =>
  Mustache.render(
    markdown,
    buildView(report),
    {},
    { escape: (value) => String(value).replace(/[\\`*_[\]<>|&~]/g, '\\$&') },
  );

function buildView(report: ProbeReport) {
  const services = ProbeStatus.options.flatMap((status) =>
    report.services.filter((service) => service.status === status),
  );
  return {
    ...report,
    headline: formatSummary(report),
    time: `${report.at.slice(0, 19).replace('T', ' ')} UTC`,
    issues: report.issues.map((issue) => ({
      ...issue,
      facts: listIssueFacts(issue),
      fixes: issue.fixes.map((fix) => ({ ...fix, label: formatFix(fix) })),
    })),
    services: services.map(({ name, probes }) => ({
      name,
      probes: probes.map((probe, index) => ({ ...probe, isFirst: index === 0, kind: formatProbeKind(probe) })),
    })),
  };
}
