import java.io.File;
import java.nio.file.*;
import java.time.*;
import java.time.temporal.ChronoUnit;
import java.util.*;
import org.openapitools.client.*;
import org.openapitools.client.api.*;
import org.openapitools.client.model.*;

/** Calls every operation of the generated Java client at the node of uy-dna. Journey.cs has the same steps. */
public class Journey {
  static final String AEO = "229992960011", NUMBER = "JAVA-1";
  static final String NOW = Instant.now().truncatedTo(ChronoUnit.SECONDS).toString();
  static final Wait WAIT = Wait.COMMITTED;
  static final PrecintoApi api = connect("PRECINTO_TOKEN");

  public static void main(String[] args) throws Exception {
    expect(api.status().getMember(), "uy-dna");
    records();
    checks();
    authorizations();
    feed();
  }

  static void records() throws Exception {
    var result = new ControlResult()
        .reference("JAVA-1").kind("control").controlled(NOW).entered(NOW).direction("import").transportMode("1")
        .hsEdition("2022").selection(new ControlResultSelection().reason("officer")).addControlsItem("40").result("A1")
        .author(new ControlResultAuthor().pseudonym("b".repeat(32)).method("goods"));
    var form = new RecordsForm().addRecordsItem(result);
    var filed = api.fileControlResults(WAIT, form, null, null, "java-filing").getResults().get(0);
    expect(filed.getOutcome(), "filed");
    var id = filed.getId();
    var stored = api.showControlResult(id, null, null, null, null, null).getRecord();
    expect(stored.getControlled(), NOW);
    expect(stored.getSeals(), null);

    result.result("B1").addMeasuresItem("seized")
        .addIrregularitiesItem(new ControlResultIrregularity().type("drugs").severity("serious")
            .drug(new ControlResultIrregularityDrug().type("cocaine").form("powder")));
    var checked = api.fileControlResults(WAIT, form.mode(BatchMode.CHECK), null, null, null).getResults().get(0);
    expect(checked.getComparison().getVerdict(), "correction");
    expect(api.fileControlResults(WAIT, form.mode(BatchMode.STRICT), null, null, null).getResults().get(0).getVersion(), 2);
    expect(api.showControlResult(id, null, null, null, null, null).getRecord().getIrregularities().get(0).getLine(), null);
    var versions = api.listControlResultVersions(id, null, null, null).getVersions();
    expect(versions.size(), 2);
    expect(versions.get(1).getChanges().stream().anyMatch(it -> List.of("seized").equals(it.getAfter())), true);
    save(api.showControlResultProof(id, null, null, null, null, "/result", null), "record");

    var withdrawal = new WithdrawalForm().reason("mistake");
    var withdrawn = connect("SUPERVISOR_TOKEN").withdrawControlResult(id, WAIT, withdrawal, null, null);
    expect(withdrawn.getTransaction().getStatus(), "committed");
  }

  static void checks() throws Exception {
    var declaration = new Declaration()
        .reference("JAVA-1").accepted(NOW).direction("import").transportMode("1").hsEdition("2022")
        .addIdentifiersItem(new DeclarationConsignmentIdentifier().scheme("container").value("QZFU8840231"))
        .addLinesItem(new DeclarationLine().line(1).hs("100630"));
    for (var role : List.of("exporter", "consignee", "manufacturer", "forwarder")) {
      declaration.addOperatorsItem(new DeclarationOperator().role(role).scheme("uy-rut").value(AEO));
    }
    var checked = api.checkDeclarations(new ScoreForm().addDeclarationsItem(declaration), true, null).getDeclarations().get(0);
    expect(checked.getWarnings().size(), 1);
    expect(checked.getOperators().get(0).getResult().getAuthorization().getNumber(), "UY-OEA-0001");
    expect(checked.getOperators().get(1).getResult(), null);

    var list = new CheckForm().addEntriesItem("RUT " + AEO);
    expect(api.checkList(list, true, true, null).getRows().get(0).getAuthorization().getNumber(), "UY-OEA-0001");
    expect(api.findOperator("uy-rut", AEO, null, null, Consistency.LINEARIZABLE, true, null).getOperators().size(), 1);
    var tags = new TagsForm().addIdentifiersItem(new IdentifierForm().scheme("uy-rut").identifier(AEO));
    expect(api.lookupTags(tags).getLookups().size(), 1);
    save(api.checkListProof(list, null, null, null, null), "list");
    save(api.findOperatorProof("uy-rut", AEO, null, null, null, null, null, null), "operator");
  }

  static void authorizations() throws Exception {
    var today = LocalDate.now(ZoneOffset.UTC);
    List<String> types = List.of("AEOS"), roles = List.of("exporter");
    var grant = new CertifyForm().scheme("duns").identifier("410000011").number(NUMBER).types(types).roles(roles);
    var granted = api.certify(WAIT, grant.validFrom(today).consent(true), null, "java-grant");
    expect(api.showTransaction(granted.getId(), WAIT, null, true, null).getEvents().get(0).getTopic(), "aeo.certified");
    var terms = new AmendForm().number(NUMBER).types(types).roles(roles).validUntil(today.plusYears(1));
    expect(api.amend(WAIT, terms, null, null).getStatus(), "committed");
    var change = new ChangeForm().number(NUMBER).propertyClass("examination");
    expect(api.suspend(WAIT, change, null, null).getStatus(), "committed");
    expect(api.reinstate(WAIT, change, null, null).getStatus(), "committed");

    var batch = new BatchForm()
        .addRowsItem(new BatchRow().action("suspend").number(NUMBER).propertyClass("examination"))
        .addRowsItem(new BatchRow().action("certify").scheme("duns").identifier("410000022").number("JAVA-2")
            .types(types).roles(roles).validFrom(today));
    var done = api.authorizationBatch(WAIT, batch, null, "java-batch");
    expect(List.of(done.getAccepted(), done.getPending(), done.getRefused()), List.of(2, 0, 0));
    var shown = api.showAuthorization("uy-dna", NUMBER, null, null, null, null, null);
    expect(shown.getAuthorization().getStanding(), "suspended");
    expect(shown.getAuthorization().getConsent(), true);

    // The check of a valid and an invalid row has a null and an error as its results.
    batch.getRows().get(0).action("reinstate");
    batch.getRows().get(1).propertyClass("examination");
    var refused = api.authorizationBatch(WAIT, batch.mode(BatchMode.CHECK), null, null).getResults();
    expect(refused.get(0), null);
    expect(refused.get(1).getError().getRetryable(), false);
    expect(api.revoke(WAIT, change.propertyClass("criteria"), null, null).getStatus(), "committed");
  }

  static void feed() throws Exception {
    var seen = new HashMap<String, FeedItem>();
    String cursor = null;
    while (!seen.keySet().containsAll(List.of("authorization", "record", "finding", "synced"))) {
      var page = api.readFeed(cursor, null, null, null, null, 5000L, null);
      page.getItems().forEach(it -> seen.put(it.getKind(), it));
      cursor = page.getNext();
    }
    var finding = seen.get("finding").getFinding();
    var copy = api.showControlResult(finding.getId(), finding.getMember(), null, null, null, null);
    expect(copy.getPartial(), true);
    expect(copy.getRecord().getAuthor(), null);
  }

  static PrecintoApi connect(String token) {
    var client = new ApiClient();
    client.updateBaseUri(System.getenv("PRECINTO_URL"));
    client.setRequestInterceptor(it -> it.header("Authorization", "Bearer " + System.getenv(token)));
    return new PrecintoApi(client);
  }

  static void save(File proof, String name) throws Exception {
    Files.move(proof.toPath(), Path.of("java-" + name + ".precinto"), StandardCopyOption.REPLACE_EXISTING);
  }

  static void expect(Object actual, Object expected) {
    if (!Objects.equals(actual, expected)) throw new AssertionError("expected " + expected + ", got " + actual);
  }
}
