// Plans a document, deploys that plan and sets the count of workers, with the client that is generated into api.go.
package main

import (
	"bufio"
	"context"
	"encoding/json"
	"fmt"
	"log"
	"net/http"
	"os"
	"strings"
)

var ctx = context.Background()

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

func expect[T any](value *T, body []byte) *T {
	if value == nil {
		log.Fatalf("unexpected answer: %s", body)
	}
	return value
}

func authorize(_ context.Context, request *http.Request) error {
	request.Header.Set("Authorization", "Bearer "+os.Getenv("TOKEN"))
	return nil
}

func follow(client *ClientWithResponses, task *Task) {
	stream := must(client.FollowTask(ctx, task.Environment, task.Id, nil))
	defer stream.Body.Close()
	for lines := bufio.NewScanner(stream.Body); lines.Scan(); {
		var line ReportLine
		if data, isData := strings.CutPrefix(lines.Text(), "data: "); isData && json.Unmarshal([]byte(data), &line) == nil {
			fmt.Println(line.Text)
		}
	}
	ended := must(client.GetTaskWithResponse(ctx, task.Environment, task.Id))
	fmt.Println("task", expect(ended.JSON200, ended.Body).State)
}

func main() {
	client := must(NewClientWithResponses(os.Args[1], WithRequestEditorFn(authorize)))
	document := Document{Text: string(must(os.ReadFile(os.Args[2])))}
	plan := must(client.CreatePlanWithResponse(ctx, "lab", PlanRequest{Document: &document}))
	deployment := must(client.DeployWithResponse(ctx, "lab", nil, Deployment{Plan: &expect(plan.JSON201, plan.Body).Id}))
	follow(client, expect(deployment.JSON202, deployment.Body))
	scaling := must(client.SetCountWithResponse(ctx, "lab", "alpha", "workers", nil, NewCount{Count: 2}))
	follow(client, expect(scaling.JSON202, scaling.Body))
}
