package cli

// Each package registers its commands with kit.
import (
	_ "github.com/pleiad/pleiad/internal/cli/accesscmd"
	_ "github.com/pleiad/pleiad/internal/cli/backupcmd"
	_ "github.com/pleiad/pleiad/internal/cli/clustercmd"
	_ "github.com/pleiad/pleiad/internal/cli/filecmd"
	_ "github.com/pleiad/pleiad/internal/cli/hostcmd"
	_ "github.com/pleiad/pleiad/internal/cli/imagecmd"
	_ "github.com/pleiad/pleiad/internal/cli/kindcmd"
	_ "github.com/pleiad/pleiad/internal/cli/setupcmd"
	_ "github.com/pleiad/pleiad/internal/cli/systemcmd"
	_ "github.com/pleiad/pleiad/internal/cli/tenantcmd"
	_ "github.com/pleiad/pleiad/internal/cli/vmcmd"
)
