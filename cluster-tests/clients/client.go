// Makes one call for each line of its input, and prints "= " and the answer. The test is zeebe.rs.
package main

import (
	"bufio"
	"context"
	"encoding/json"
	"fmt"
	"os"
	"strconv"
	"strings"
	"time"

	"github.com/camunda/zeebe/clients/go/v8/pkg/entities"
	"github.com/camunda/zeebe/clients/go/v8/pkg/worker"
	"github.com/camunda/zeebe/clients/go/v8/pkg/zbc"
	"google.golang.org/grpc/status"
)

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

// This client has neither a stream of jobs nor UpdateJobTimeout.
func work(jobs worker.JobClient, job entities.Job) {
	switch n, ctx := must(job.GetVariablesAsMap())["n"].(float64), context.Background(); {
	case n < 0:
		jobs.NewFailJobCommand().JobKey(job.Key).Retries(job.Retries - 1).ErrorMessage("negative").Send(ctx)
	case n == 0:
		jobs.NewThrowErrorCommand().JobKey(job.Key).ErrorCode("SOLD_OUT").Send(ctx)
	default:
		total := fmt.Sprintf(`{"total": "%v %s"}`, 2*n, must(job.GetCustomHeadersAsMap())["unit"])
		must(jobs.NewCompleteJobCommand().JobKey(job.Key).VariablesFromString(total)).Send(ctx)
	}
}

func call(client zbc.Client, verb, a, b string) (answer any) {
	defer func() {
		if err := recover(); err != nil {
			answer = fmt.Sprintf("status %d", status.Code(err.(error)))
		}
	}()
	ctx, cancel := context.WithTimeout(context.Background(), 10*time.Second)
	defer cancel()
	key, _ := strconv.ParseInt(a, 10, 64)
	start := must(client.NewCreateInstanceCommand().BPMNProcessId(a).LatestVersion().VariablesFromString(b))
	switch verb {
	case "topology":
		return must(client.NewTopologyCommand().Send(ctx)).ClusterSize
	case "deploy":
		return len(must(client.NewDeployResourceCommand().AddResourceFile(a).Send(ctx)).Deployments)
	case "start":
		return must(start.Send(ctx)).ProcessInstanceKey
	case "result":
		var result struct{ Total string }
		json.Unmarshal([]byte(must(start.WithResult().Send(ctx)).Variables), &result)
		return result.Total
	case "decide":
		return must(must(client.NewEvaluateDecisionCommand().DecisionId(a).VariablesFromString(b)).Send(ctx)).DecisionOutput
	case "cancel":
		must(client.NewCancelInstanceCommand().ProcessInstanceKey(key).Send(ctx))
	case "publish":
		must(must(client.NewPublishMessageCommand().MessageName("paid").CorrelationKey(a).MessageId(a).TimeToLive(time.Minute).VariablesFromString(b)).Send(ctx))
	case "signal":
		must(client.NewBroadcastSignalCommand().SignalName(a).Send(ctx))
	case "set":
		must(must(client.NewSetVariablesCommand().ElementInstanceKey(key).VariablesFromString(b)).Send(ctx))
	case "retries":
		must(client.NewUpdateJobRetriesCommand().JobKey(key).Retries(1).Send(ctx))
	case "resolve":
		must(client.NewResolveIncidentCommand().IncidentKey(key).Send(ctx))
	}
	return "ok"
}

func main() {
	client := must(zbc.NewClient(&zbc.ClientConfig{GatewayAddress: os.Args[1], UsePlaintextConnection: true}))
	for _, jobType := range []string{"polled", "streamed"} {
		client.NewJobWorker().JobType(jobType).Handler(work).Timeout(3 * time.Second).Open()
	}
	for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
		words := strings.Fields(lines.Text() + " {} {}")
		fmt.Println("=", call(client, words[0], words[1], words[2]))
	}
}
