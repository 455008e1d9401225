"""Takes spans by OTLP over gRPC, and writes each one as a line of JSON into a file."""
import json
import sys
from concurrent.futures import ThreadPoolExecutor

import grpc
from opentelemetry.proto.collector.trace.v1 import trace_service_pb2, trace_service_pb2_grpc

port, path = sys.argv[1:]


def plain(attributes):
    return {it.key: getattr(it.value, it.value.WhichOneof("value")) for it in attributes}


class Collector(trace_service_pb2_grpc.TraceServiceServicer):
    def Export(self, request, context):
        with open(path, "a") as file:
            for node in request.resource_spans:
                for span in (span for scope in node.scope_spans for span in scope.spans):
                    ids = dict(trace=span.trace_id.hex(), id=span.span_id.hex(), parent=span.parent_span_id.hex())
                    told = plain(node.resource.attributes) | plain(span.attributes)
                    print(json.dumps(dict(ids, name=span.name, failed=span.status.code == 2, whole=str(span), **told)), file=file)
        return trace_service_pb2.ExportTraceServiceResponse()


server = grpc.server(ThreadPoolExecutor(1))
trace_service_pb2_grpc.add_TraceServiceServicer_to_server(Collector(), server)
server.add_insecure_port(f"127.0.0.1:{port}")
server.start()
server.wait_for_termination()
