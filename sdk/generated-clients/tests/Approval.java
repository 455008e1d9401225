import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.openapitools.client.ApiClient;
import org.openapitools.client.ApiException;
import org.openapitools.client.api.ClusterApi;
import org.openapitools.client.api.DefinitionApi;
import org.openapitools.client.api.FeedApi;
import org.openapitools.client.api.InstanceApi;
import org.openapitools.client.api.TaskApi;
import org.openapitools.client.model.CompleteTaskBody;
import org.openapitools.client.model.DeployBody;
import org.openapitools.client.model.Operator;
import org.openapitools.client.model.Problem;
import org.openapitools.client.model.Resource;
import org.openapitools.client.model.StartInstanceBody;

/** An approval with the client of openapi-generator. */
public final class Approval {
  private Approval() {}

  /** Takes the address of a node, and the file of the process. */
  public static void main(String[] arguments) throws Exception {
    var client = new ApiClient().setBasePath(arguments[0]).setReadTimeout(0);
    var content = Files.readString(Path.of(arguments[1]));
    var file = new Resource().name("approval.bpmn").content(content);
    new DefinitionApi(client)
        .definitionServiceDeploy(new DeployBody().addResourcesItem(file), null, null);

    var start = new StartInstanceBody().definitionKey("approval").businessKey("java");
    var started =
        new InstanceApi(client)
            .instanceServiceStartInstance(start.initiator("ann").variables(Map.of("amount", 5)));
    var waitsFor = started.getStanding().getCurrentNodes().get(0).getWaitsFor();
    check("mia", waitsFor.getTaskWait().getAssignee());

    var tasks = new TaskApi(client);
    var inbox = tasks.taskServiceListInbox().user("mia").businessKey("java").execute();
    var key = inbox.getTasks().get(0).getKey();
    var approve = new CompleteTaskBody().operator(new Operator().user("mia")).decision("approve");
    var done = tasks.taskServiceCompleteTask(key, approve);
    check("approved", done.getStanding().getOutcome().getCode());
    try {
      tasks.taskServiceCompleteTask(key, approve);
      throw new AssertionError("a task was completed twice");
    } catch (ApiException refusal) {
      check("INSTANCE_FINISHED", Problem.fromJson(refusal.getResponseBody()).getCode());
    }

    var feed = new FeedApi(client).feedServiceReadFeed().partition(0).after(0L).execute();
    check(false, feed.getEntries().isEmpty());
    Long free = new ClusterApi(client).clusterServiceGetStatus().getNodes().get(0).getDiskFreeBytes();
    check(true, free > 0);
    client.getHttpClient().connectionPool().evictAll();
  }

  private static void check(Object wanted, Object found) {
    if (!wanted.equals(found)) {
      throw new AssertionError("expected " + wanted + ", found " + found);
    }
  }
}
