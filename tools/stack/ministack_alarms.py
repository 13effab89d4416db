"""Evaluate an alarm only on the metric with its own dimensions. Imported by ministack_strict.py.

Unpatched, MiniStack raises the Errors alarm of every function if one function fails.
"""

import types

from ministack.services import cloudwatch

evaluate_alarm = cloudwatch._evaluate_alarm


def evaluate_own_metric(alarm):
    dimensions = {item["Name"]: item["Value"] for item in alarm.get("Dimensions", [])}
    key = (alarm.get("Namespace"), alarm.get("MetricName"), cloudwatch._dims_key(dimensions))
    # Other threads use the module's metrics, so a copy of the function gets its own.
    scope = {**vars(cloudwatch), "_metrics": {key: cloudwatch._metrics.get(key, [])}}
    types.FunctionType(evaluate_alarm.__code__, scope)(alarm)


cloudwatch._evaluate_alarm = evaluate_own_metric
