# Two cameras give two different photos the same file name.

alice > /createAlbum wedding
alice > /addUser bob
bob > /enterAlbum wedding

demo > /split alice | bob
alice > /addImage alices-camera/IMG_0001.JPG
bob > /addImage bobs-camera/IMG_0001.JPG
demo > /heal

# Both photos stay. One of them is shown with digits of its hash after the name, and it is the same one for everybody.
alice > /getImages
IMG_0001.JPG~
IMG_0001.JPG ... alice
IMG_0001.JPG ... bob
