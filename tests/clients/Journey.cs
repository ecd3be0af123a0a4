// Calls every operation of the generated C# client at the node of uy-dna. Journey.java has the same steps.
using Precinto;

const string Aeo = "229992960011", Number = "NET-1";
const Wait Committed = Wait.Committed;
var now = DateTime.UtcNow.ToString("s") + "Z";
var api = Connect("PRECINTO_TOKEN");

Expect((await api.StatusAsync()).Member, "uy-dna");
await Records();
await Checks();
await Authorizations();
await Feed();

async Task Records()
{
    var result = new ControlResult
    {
        Reference = "NET-1", Kind = "control", Controlled = now, Entered = now, Direction = "import", Transport_mode = "1",
        Hs_edition = "2022", Selection = new() { Reason = "officer" }, Controls = ["40"], Result = "A1",
        Author = new() { Pseudonym = new('b', 32), Method = "goods" },
    };
    var form = new RecordsForm { Records = [result] };
    var filed = (await api.FileControlResultsAsync(Committed, form, idempotency_Key: "net-filing")).Results.Single();
    Expect(filed.Outcome, "filed");
    var stored = (await api.ShowControlResultAsync(filed.Id)).Record;
    Expect(stored.Controlled, now);
    Expect(stored.Seals, null);
    Expect(stored.Lines, null);

    result.Result = "B1";
    result.Measures = ["seized"];
    result.Irregularities = [new() { Type = "drugs", Severity = "serious", Drug = new() { Type = "cocaine", Form = "powder" } }];
    var check = new RecordsForm { Records = [result], Mode = BatchMode.Check };
    Expect((await api.FileControlResultsAsync(Committed, check)).Results.Single().Comparison.Verdict, "correction");
    Expect((await api.FileControlResultsAsync(Committed, form)).Results.Single().Version, 2);
    Expect((await api.ShowControlResultAsync(filed.Id)).Record.Irregularities.Single().Line, null);
    var versions = (await api.ListControlResultVersionsAsync(filed.Id)).Versions;
    Expect(versions.Count, 2);
    Expect(versions.Last().Changes.Any(it => it.Pointer == "/measures" && it.After is Newtonsoft.Json.Linq.JArray), true);
    await Save(api.ShowControlResultProofAsync(filed.Id, fields: "/result"), "record");

    var withdrawn = await Connect("SUPERVISOR_TOKEN").WithdrawControlResultAsync(filed.Id, Committed, new() { Reason = "mistake" });
    Expect(withdrawn.Transaction.Status, "committed");
}

async Task Checks()
{
    string[] roles = ["exporter", "consignee", "manufacturer", "forwarder"];
    var declaration = new Declaration
    {
        Reference = "NET-1", Accepted = now, Direction = "import", Transport_mode = "1", Hs_edition = "2022",
        Identifiers = [new() { Scheme = "container", Value = "QZFU8840231" }],
        Operators = [.. roles.Select(it => new DeclarationOperator { Role = it, Scheme = "uy-rut", Value = Aeo })],
        Lines = [new() { Line = 1, Hs = "100630" }],
    };
    var found = (await api.CheckDeclarationsAsync(new() { Declarations = [declaration] }, findings: true)).Declarations.Single();
    Expect(found.Warnings.Count, 1);
    Expect(found.Operators.First().Result.Authorization.Number, "UY-OEA-0001");
    Expect(found.Operators.ElementAt(1).Result, null);

    var list = new CheckForm { Entries = ["RUT " + Aeo] };
    Expect((await api.CheckListAsync(list, names: true, findings: true)).Rows.Single().Authorization.Number, "UY-OEA-0001");
    Expect((await api.FindOperatorAsync("uy-rut", Aeo, consistency: Consistency.Linearizable, names: true)).Operators.Count, 1);
    Expect((await api.LookupTagsAsync(new() { Identifiers = [new() { Scheme = "uy-rut", Identifier = Aeo }] })).Lookups.Count, 1);
    await Save(api.CheckListProofAsync(list), "list");
    await Save(api.FindOperatorProofAsync("uy-rut", Aeo), "operator");
}

async Task Authorizations()
{
    var today = DateTimeOffset.UtcNow;
    string[] types = ["AEOS"], roles = ["exporter"];
    var grant = new CertifyForm { Scheme = "duns", Identifier = "410000033", Number = Number, Types = types, Roles = roles, Valid_from = today };
    var granted = await api.CertifyAsync(Committed, grant, idempotency_Key: "net-grant");
    Expect((await api.ShowTransactionAsync(granted.Id, Committed, events: true)).Events.First().Topic, "aeo.certified");
    var terms = new AmendForm { Number = Number, Types = types, Roles = roles, Valid_until = today.AddYears(1) };
    Expect((await api.AmendAsync(Committed, terms)).Status, "committed");
    var change = new ChangeForm { Number = Number, Class = "examination" };
    Expect((await api.SuspendAsync(Committed, change)).Status, "committed");
    Expect((await api.ReinstateAsync(Committed, change)).Status, "committed");

    var batch = new BatchForm
    {
        Rows = [
            new() { Action = "suspend", Number = Number, Class = "examination" },
            new() { Action = "certify", Scheme = "duns", Identifier = "410000044", Number = "NET-2", Types = types, Roles = roles, Valid_from = today },
        ],
    };
    var done = await api.AuthorizationBatchAsync(Committed, batch, idempotency_Key: "net-batch");
    Expect((done.Accepted, done.Pending, done.Refused), (2, 0, 0));
    Expect((await api.ShowAuthorizationAsync("uy-dna", Number)).Authorization.Standing, "suspended");

    // The check of a valid and an invalid row has a null and an error as its results.
    batch.Mode = BatchMode.Check;
    batch.Rows.First().Action = "reinstate";
    batch.Rows.Last().Class = "examination";
    var refused = (await api.AuthorizationBatchAsync(Committed, batch)).Results;
    Expect(refused.First(), null);
    Expect(refused.Last().Error.Retryable, false);
    Expect((await api.RevokeAsync(Committed, new() { Number = Number, Class = "criteria" })).Status, "committed");
}

async Task Feed()
{
    var seen = new Dictionary<string, FeedItem>();
    string cursor = null;
    while (!new[] { "authorization", "record", "finding", "synced" }.All(seen.ContainsKey))
    {
        var page = await api.ReadFeedAsync(cursor, wait_ms: 5000);
        foreach (var item in page.Items) seen[item.Kind] = item;
        cursor = page.Next;
    }
    var finding = seen["finding"].Finding;
    var copy = await api.ShowControlResultAsync(finding.Id, finding.Member);
    Expect(copy.Partial, true);
    Expect(copy.Record.Author, null);
}

static Client Connect(string token)
{
    var http = new HttpClient { BaseAddress = new(Environment.GetEnvironmentVariable("PRECINTO_URL") + "/") };
    http.DefaultRequestHeaders.Authorization = new("Bearer", Environment.GetEnvironmentVariable(token));
    return new Client(http);
}

static async Task Save(Task<FileResponse> request, string name)
{
    using var proof = await request;
    using var file = File.Create($"csharp-{name}.precinto");
    await proof.Stream.CopyToAsync(file);
}

static void Expect<T>(T actual, T expected)
{
    if (!Equals(actual, expected)) throw new Exception($"expected {expected}, got {actual}");
}
