package main

import (
	"archive/tar"
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"time"

	v1 "github.com/google/go-containerregistry/pkg/v1"
	"github.com/google/go-containerregistry/pkg/v1/empty"
	"github.com/google/go-containerregistry/pkg/v1/layout"
	"github.com/google/go-containerregistry/pkg/v1/mutate"
	"github.com/google/go-containerregistry/pkg/v1/tarball"
	"github.com/google/go-containerregistry/pkg/v1/types"
)

// nobody is the user and the group of the server in a container.
const nobody = 65534

func (b *build) imageConfig() *v1.ConfigFile {
	return &v1.ConfigFile{
		OS: b.system, Architecture: b.arch, Created: v1.Time{Time: b.date}, RootFS: v1.RootFS{Type: "layers"},
		Config: v1.Config{
			Entrypoint:   []string{"/parley"},
			Cmd:          []string{"serve"},
			Env:          []string{"PATH=/", "PARLEY_ADMIN=:9130"},
			User:         fmt.Sprintf("%d:%[1]d", nobody),
			WorkingDir:   "/data",
			ExposedPorts: map[string]struct{}{"1300/tcp": {}, "1301/tcp": {}, "1380/tcp": {}, "8080/tcp": {}},
			Healthcheck:  &v1.HealthConfig{Test: []string{"CMD", "/parley", "health"}, Interval: 10 * time.Second},
			Labels: map[string]string{
				"org.opencontainers.image.description": summary,
				"org.opencontainers.image.version":     b.version,
				"org.opencontainers.image.revision":    b.commit,
			},
		},
	}
}

// image returns a container image with the program, its licences and a folder for data.
func (b *build) image() ([]byte, error) {
	root, err := tree{"parley": b.program, "LICENSE": b.docs["LICENSE"], licencesFile: b.licences}.
		tar(b.date, tar.Header{Name: "data/", Mode: 0o750, Uid: nobody, Gid: nobody})
	if err != nil {
		return nil, err
	}
	open := func() (io.ReadCloser, error) { return io.NopCloser(bytes.NewReader(root)), nil }
	layer, err := tarball.LayerFromOpener(open, tarball.WithMediaType(types.OCILayer), tarball.WithCompressedCaching)
	if err != nil {
		return nil, err
	}
	image := mutate.ConfigMediaType(mutate.MediaType(empty.Image, types.OCIManifestSchema1), types.OCIConfigJSON)
	if image, err = mutate.ConfigFile(image, b.imageConfig()); err != nil {
		return nil, err
	}
	if image, err = mutate.AppendLayers(image, layer); err != nil {
		return nil, err
	}
	files, err := b.layOut(image)
	if err != nil {
		return nil, err
	}
	if files["manifest.json"], err = b.dockerManifest(image); err != nil {
		return nil, err
	}
	return files.tar(b.date)
}

// layOut returns the files of an OCI layout.
func (b *build) layOut(image v1.Image) (tree, error) {
	dir := filepath.Join(b.scratch, b.name()+".oci")
	index := mutate.AppendManifests(empty.Index, mutate.IndexAddendum{
		Add:         image,
		Annotations: map[string]string{"org.opencontainers.image.ref.name": "parley:" + b.version},
	})
	if _, err := layout.Write(dir, index); err != nil {
		return nil, err
	}
	blobs, _ := fs.Glob(os.DirFS(dir), "blobs/*/*") // the pattern is valid
	return readTree(dir, append(blobs, "index.json", "oci-layout"))
}

// dockerManifest describes the same files for versions of Docker that cannot load an OCI layout.
func (b *build) dockerManifest(image v1.Image) ([]byte, error) {
	m, err := image.Manifest()
	if err != nil {
		return nil, err
	}
	blob := func(d v1.Descriptor) string { return path.Join("blobs", d.Digest.Algorithm, d.Digest.Hex) }
	return json.Marshal(tarball.Manifest{{
		Config: blob(m.Config), Layers: []string{blob(m.Layers[0])}, RepoTags: []string{"parley:" + b.version},
	}})
}
