"""Match log events as CloudWatch Logs does. Imported by ministack_strict.py.

Unpatched, MiniStack requires every word of a filter pattern, including the optional ones, and ignores case.
See the CloudWatch Logs User Guide, "Filter pattern syntax for metric filters, subscription filters, filter log events,
and Live Tail".
"""

import json
import re

from ministack.services import cloudwatch_logs

TERM = re.compile(r'([?-]?)(?:("(?:\\.|[^"\\])*")|%([^%]+)%|(\S+))')
compile_original = cloudwatch_logs._compile_filter_pattern


def compile_filter_pattern(pattern):
    """Supports the required, optional and excluded terms, phrases and expressions of unstructured log events."""
    if (pattern or "").lstrip().startswith("{"):
        return compile_original(pattern)
    terms = {"": [], "?": [], "-": []}
    for sign, phrase, expression, word in TERM.findall(pattern or ""):
        terms[sign].append(re.compile(expression or re.escape(word or json.loads(phrase))).search)
    # Optional terms are ignored beside any others.
    optional = [] if terms[""] or terms["-"] else terms["?"]
    return lambda line: (
        all(find(line) for find in terms[""])
        and not any(find(line) for find in terms["-"])
        and (not optional or any(find(line) for find in optional))
    )


cloudwatch_logs._compile_filter_pattern = compile_filter_pattern
